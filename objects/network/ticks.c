#include "objects/network/ticks.h"

#include <stddef.h>

#include <lwip/etharp.h>
#include <lwip/ip4_frag.h>
#include <lwip/memp.h>
#include <lwip/priv/tcp_priv.h>
#include <lwip/stats.h>
#include <lwip/timeouts.h>

#include "objects/core/abi_calls.h"
#include "objects/core/limits.h"
#include "objects/core/state.h"
#include "objects/network/keepalive.h"
#include "objects/network/network.h"
#include "objects/network/tcp_index.h"
#include "objects/network/tunables.h"

#define NS_PER_MS 1000000ull
#define TCP_TICK_NS (TCP_TMR_INTERVAL * NS_PER_MS)
#define TCP_SLOW_TICK_NS (TCP_SLOW_INTERVAL * NS_PER_MS)
#define TCP_REST_TICKS (2 * TCP_MSL / TCP_SLOW_INTERVAL)
#define TCP_TICKS_TO_WRAP 600u /* in a new world, so that a defect at the wrap shows early */
#define ARP_TICK_NS (ARP_TMR_INTERVAL * NS_PER_MS)
#define ARP_ANSWER_TICKS 8 /* within these a question is asked again, or given up */
#define ARP_TICKS_MAX 400  /* more than an entry's life */
#define REASSEMBLY_TICK_NS (IP_TMR_INTERVAL * NS_PER_MS)

static bool tcp_runs;               /* TCP's timers are ticking */
static uint64_t tcp_due_ns;         /* next TCP tick, or question to a silent peer */
static uint64_t tcp_last_ns;        /* up to when TCP's time has been counted */
static uint64_t arp_last_ns;        /* ... and ARP's, */
static uint64_t answer_due_ns;      /* then what was not acknowledged yet is; 0: all was */
static uint64_t reassembly_last_ns; /* ... and that of datagrams which miss pieces */
static uint32_t arp_ticks_wanted;   /* ARP waits for an answer: so many ticks more */
/* The first tick comes a whole interval after ticks begin. The part of a slow tick that had passed
 * before is counted when they end. */
STATE_HOT_VARIABLE(uint64_t, tcp_uncounted_ns);

/* lwIP would start its own timers with these two. What needs ticks is looked at after each round. */
void sys_timeouts_init(void)
{
}

void tcp_timer_needed(void)
{
}

/* -- what needs them -- */

/* Does an open connection need TCP's ticks: for a retransmission, a close under way?
 * One that only its program has ended, and still reads, needs none. */
static bool connection_needs_ticks(const struct tcp_pcb *pcb)
{
    bool half_ended =
        pcb->state == FIN_WAIT_2 && pcb->poll == NULL && (pcb->flags & TF_RXCLOSED) == 0;
    if (pcb->state != ESTABLISHED && pcb->state != CLOSE_WAIT && !half_ended)
        return true;
    if (pcb->unsent != NULL || pcb->unacked != NULL || pcb->ooseq != NULL ||
        pcb->refused_data != NULL)
        return true;
    return pcb->persist_backoff > 0 ||
           (pcb->flags & (TF_ACK_NOW | TF_CLOSEPEND | TF_NAGLEMEMERR)) != 0;
}

static enum tcp_queue choose_queue(const struct tcp_pcb *pcb)
{
    if (pcb->state == SYN_SENT || pcb->state == SYN_RCVD)
        return pcb->state == SYN_SENT ? TCP_QUEUE_SYN_SENT : TCP_QUEUE_SYN_RCVD;
    if (network_awaits_ring(pcb))
        return TCP_QUEUE_RING;
    if ((pcb->flags & TF_ACK_DELAY) != 0)
        return TCP_QUEUE_DELAYED_ACK;
    return connection_needs_ticks(pcb) ? TCP_QUEUE_TIMER : keepalive_schedule(pcb);
}

void ticks_sort_changed(void)
{
    for (struct tcp_pcb *pcb; (pcb = tcp_index_first(TCP_QUEUE_CHANGED)) != NULL;)
        tcp_index_move(pcb, choose_queue(pcb));
}

static bool tcp_needs_ticks(void)
{
    for (enum tcp_queue queue = TCP_QUEUE_DELAYED_ACK; queue <= TCP_QUEUE_RING; queue++) {
        if (tcp_index_count(queue) > 0)
            return true;
    }
    return false;
}

struct tcp_pcb *ticks_first_busy(void)
{
    for (enum tcp_queue queue = TCP_QUEUE_DELAYED_ACK; queue <= TCP_QUEUE_RING; queue++)
        tcp_index_touch_all(queue);
    return tcp_index_first(TCP_QUEUE_CHANGED);
}

static bool fragments_are_missing(void)
{
    return lwip_stats.memp[MEMP_REASSDATA]->used > 0;
}

/* -- time that passed -- */

/* Count time in which no tick ran. A peer that is given up for its silence is given up for its own,
 * not for ours: so connections that end do not age by it. An answer that was awaited meanwhile
 * says nothing about how long answers take. */
static void skip_tcp_ticks(u32_t ticks)
{
    if (ticks == 0)
        return;
    tcp_ticks += ticks;
    for (struct tcp_pcb *pcb = ticks_first_busy(); pcb != NULL; pcb = tcp_index_next(pcb)) {
        if (pcb->rttest != 0)
            pcb->rttest = 0;
        if (pcb->state != ESTABLISHED && pcb->state != CLOSE_WAIT)
            pcb->tmr += ticks;
    }
}

/* lwIP has no timeout for the state CLOSING, in which a peer can leave a connection for ever. */
static void end_silent_closings(void)
{
    for (struct tcp_pcb *pcb = ticks_first_busy(); pcb != NULL; pcb = tcp_index_next(pcb)) {
        if (pcb->state == CLOSING && tcp_ticks - pcb->tmr > 2 * STREAM_LINGER_TICKS) {
            tcp_abort(pcb);
            return; /* the list has changed; the next tick continues */
        }
    }
}

/* Bring TCP's time up to the clock: the last few ticks are run, what was missed before them is only
 * counted. */
static void run_tcp_ticks(uint64_t now_ns)
{
    uint64_t ticks = (now_ns - tcp_last_ns) / TCP_TICK_NS;
    tcp_last_ns += ticks * TCP_TICK_NS;
    if (ticks > NETWORK_TICKS_PER_POLL) {
        const uint64_t slow_ticks = (ticks - NETWORK_TICKS_PER_POLL + 1) / 2;
        skip_tcp_ticks((u32_t)slow_ticks);
        ticks -= 2 * slow_ticks;
    }
    for (; ticks > 0; ticks--) {
        for (struct tcp_pcb *pcb = ticks_first_busy(); pcb != NULL; pcb = tcp_index_next(pcb))
            keepalive_forgive_delay(pcb, ticks > 2);
        tcp_tmr();
    }
    end_silent_closings();
}

/* ARP entries age by the clock, but nobody is woken for it: only a question without an answer needs
 * ticks of its own. */
static void run_arp_ticks(uint64_t now_ns)
{
    uint64_t ticks = (now_ns - arp_last_ns) / ARP_TICK_NS;
    if (ticks == 0)
        return;
    arp_last_ns += ticks * ARP_TICK_NS;
    if (ticks > ARP_TICKS_MAX)
        ticks = ARP_TICKS_MAX;
    for (; ticks > 0; ticks--) {
        etharp_tmr();
        if (arp_ticks_wanted > 0)
            arp_ticks_wanted--;
    }
}

/* A datagram whose missing pieces do not come is forgotten. */
static void run_reassembly_ticks(uint64_t now_ns)
{
    uint64_t ticks = (now_ns - reassembly_last_ns) / REASSEMBLY_TICK_NS;
    if (ticks == 0)
        return;
    reassembly_last_ns += ticks * REASSEMBLY_TICK_NS;
    for (; ticks > 0 && fragments_are_missing(); ticks--)
        ip_reass_tmr();
}

/* Acknowledge what no answer has acknowledged meanwhile. lwIP's own tick for it comes after 250 ms. */
static void acknowledge(uint64_t now_ns)
{
    if (answer_due_ns == 0 || now_ns < answer_due_ns)
        return;
    answer_due_ns = 0;
    tcp_index_touch_all(TCP_QUEUE_DELAYED_ACK);
    for (struct tcp_pcb *pcb = tcp_index_first(TCP_QUEUE_CHANGED); pcb != NULL;
         pcb = tcp_index_next(pcb)) {
        if ((pcb->flags & TF_ACK_DELAY) == 0)
            continue;
        tcp_ack_now(pcb);
        (void)tcp_output(pcb);
    }
}

void ticks_start(uint64_t now_ns)
{
    tcp_last_ns = arp_last_ns = reassembly_last_ns = now_ns;
    tcp_ticks = 0 - TCP_TICKS_TO_WRAP;
}

void ticks_catch_up(uint64_t now_ns)
{
    run_reassembly_ticks(now_ns);
    uint64_t ticks = (now_ns - tcp_last_ns) / TCP_SLOW_TICK_NS;
    if (tcp_runs || ticks == 0)
        return;
    tcp_last_ns += ticks * TCP_SLOW_TICK_NS;
    skip_tcp_ticks((u32_t)ticks);
}

void ticks_run(uint64_t now_ns)
{
    run_arp_ticks(now_ns);
    acknowledge(now_ns);
    if (tcp_runs && now_ns >= tcp_due_ns)
        run_tcp_ticks(now_ns);
}

/* -- what comes next -- */

void ticks_question(bool open)
{
    arp_ticks_wanted = open ? ARP_ANSWER_TICKS : 0;
}

bool ticks_end_rest(uint32_t ticks)
{
    struct tcp_pcb *oldest = tcp_index_first(TCP_QUEUE_TIME_WAIT);
    if (oldest == NULL || tcp_ticks - oldest->tmr < ticks)
        return false;
    tcp_abort(oldest);
    return true;
}

/* A closed connection that only rests (TIME-WAIT) wakes nobody: it is looked at when the world is
 * awake anyway. */
static void plan_tcp_ticks(uint64_t now_ns)
{
    ticks_sort_changed();
    const uint32_t probe_ticks = keepalive_plan();
    const bool runs = tcp_needs_ticks();
    if (runs && !tcp_runs) {
        STATE(tcp_uncounted_ns) = now_ns - tcp_last_ns;
        tcp_last_ns = now_ns;
    } else if (!runs && tcp_runs) {
        tcp_last_ns -= STATE(tcp_uncounted_ns);
    }
    if (runs != tcp_runs)
        tcp_runs = runs;
    while (!runs && ticks_end_rest(TCP_REST_TICKS)) {
    }
    while (tcp_index_count(TCP_QUEUE_TIME_WAIT) > tunable_get(TUNABLE_MAX_TW_BUCKETS))
        (void)ticks_end_rest(0);
    const uint64_t probe_ns =
        probe_ticks == 0 ? ABI_NEVER : tcp_last_ns + probe_ticks * TCP_SLOW_TICK_NS;
    const uint64_t due_ns = runs ? tcp_last_ns + TCP_TICK_NS : probe_ns;
    if (tcp_due_ns != due_ns)
        tcp_due_ns = due_ns;
}

static void plan_answer(uint64_t now_ns)
{
    const struct tcp_pcb *pcb = tcp_index_first(TCP_QUEUE_DELAYED_ACK);
    if (pcb == NULL && answer_due_ns != 0)
        answer_due_ns = 0;
    else if (pcb != NULL && answer_due_ns == 0)
        answer_due_ns = now_ns + NETWORK_ANSWER_WAIT_MS * NS_PER_MS;
}

uint64_t ticks_plan(uint64_t now_ns)
{
    plan_tcp_ticks(now_ns);
    plan_answer(now_ns);
    uint64_t due_ns = tcp_due_ns;
    if (answer_due_ns != 0 && answer_due_ns < due_ns)
        due_ns = answer_due_ns;
    if (arp_ticks_wanted > 0 && arp_last_ns + ARP_TICK_NS < due_ns)
        due_ns = arp_last_ns + ARP_TICK_NS;
    if (fragments_are_missing() && reassembly_last_ns + REASSEMBLY_TICK_NS < due_ns)
        due_ns = reassembly_last_ns + REASSEMBLY_TICK_NS;
    return due_ns;
}

#include "objects/network/recovery.h"

#include <lwip/priv/tcp_priv.h>

#include "objects/core/abi_calls.h"
#include "objects/core/state.h"
#include "objects/network/heads.h"
#include "objects/network/limits.h"
#include "objects/network/network.h"
#include "objects/network/pcb_extra.h"
#include "objects/network/tcp_index.h"
#include "objects/network/ticks.h"

#define NS_PER_MS 1000000ull
#define DUPLICATE_ACKS 4 /* one, and the three duplicates of a fast retransmit (RFC 5681, 3.2) */

/* Up to a window of a peer's upload is lost with the old leader, and a fast retransmit repeats one
 * segment. So each segment gets duplicate ACKs for the next, until that window has come or a short
 * segment shows the end of the upload. The end of the window is kept with the connection. */
#define RECOVERING (1ull << 32)

enum recovery_pass { RECOVERY_DONE, RECOVERY_ACTIVE, RECOVERY_IDLE };

struct recovery_walk {
    enum recovery_pass pass;
    uint32_t active_tick; /* an active connection has received a segment since */
    uint64_t next_ns;     /* the end of the pause after a batch of ACKs */
};

STATE_VARIABLE(struct recovery_walk, walk);
static uint64_t recovery_ends_ns; /* until then connections may recover */

static uint64_t recovery_of(const struct tcp_pcb *pcb)
{
    return pcb_extra(pcb, PCB_RECOVERY);
}

static void set_recovery(struct tcp_pcb *pcb, uint64_t recovery)
{
    pcb_set_extra(pcb, PCB_RECOVERY, recovery);
}

/* The same empty ACK, several times. */
static void ask_for_more(struct tcp_pcb *pcb)
{
    for (unsigned i = 0; i < DUPLICATE_ACKS; i++)
        (void)tcp_send_empty_ack(pcb);
}

void recovery_begin(void)
{
    recovery_ends_ns = abi_clock() + NETWORK_RECOVERY_MS * NS_PER_MS;
    for (struct tcp_pcb *pcb = ticks_first_busy(); pcb != NULL; pcb = tcp_index_next(pcb)) {
        const u8_t retries = pcb->nrtx; /* a failover is no timeout of the peer's */
        if (pcb->unacked != NULL)
            tcp_rexmit_rto(pcb);
        else
            (void)tcp_output(pcb);
        pcb->nrtx = retries;
    }
    STATE(walk) = (struct recovery_walk){RECOVERY_ACTIVE, tcp_ticks - RECOVERY_ACTIVE_TICKS, 0};
    tcp_index_begin_walk();
}

/* Returns the number of ACKs that the connection gets in this pass. */
static unsigned acknowledge(struct tcp_pcb *pcb, const struct recovery_walk *current)
{
    const bool is_active = (s32_t)(pcb->tmr - current->active_tick) >= 0;
    if (is_active != (current->pass == RECOVERY_ACTIVE) || pcb->state < ESTABLISHED ||
        tcp_index_peer(pcb) != NULL)
        return 0;
    if (!is_active) {
        (void)tcp_send_empty_ack(pcb);
        return 1;
    }
    set_recovery(pcb, RECOVERING | (u32_t)(pcb->rcv_nxt + LWIP_MAX(pcb->rcv_wnd, TCP_WND_START)));
    ask_for_more(pcb);
    return DUPLICATE_ACKS;
}

void recovery_run(uint64_t now_ns)
{
    struct recovery_walk *current = &STATE(walk);
    if (current->pass == RECOVERY_DONE || now_ns < current->next_ns)
        return;
    const unsigned room = abi_transmit_room();
    for (unsigned sent = 0; current->pass != RECOVERY_DONE && sent + RECOVERY_SLOTS_KEPT < room;) {
        struct tcp_pcb *pcb = tcp_index_walk();
        if (pcb != NULL) {
            sent += acknowledge(pcb, current);
        } else if (current->pass == RECOVERY_ACTIVE) {
            current->pass = RECOVERY_IDLE;
            tcp_index_begin_walk();
        } else {
            current->pass = RECOVERY_DONE;
        }
        current->next_ns = now_ns + RECOVERY_PAUSE_MS * NS_PER_MS;
    }
}

/* No wait ends because the ring has become half empty. */
uint64_t recovery_due_ns(uint64_t now_ns)
{
    if (STATE(walk).pass == RECOVERY_DONE)
        return ABI_NEVER;
    const uint64_t next_ns = STATE(walk).next_ns;
    return next_ns > now_ns ? next_ns : now_ns + RECOVERY_PAUSE_MS * NS_PER_MS;
}

struct tcp_pcb *recovery_connection(const struct heads *heads)
{
    struct tcp_hdr segment;
    if (recovery_ends_ns != 0 && network_recent_ns() >= recovery_ends_ns)
        recovery_ends_ns = 0;
    struct tcp_pcb *pcb = recovery_ends_ns != 0 ? heads_connection(heads, &segment) : NULL;
    return pcb != NULL && (recovery_of(pcb) & RECOVERING) != 0 ? pcb : NULL;
}

static bool continues(struct tcp_pcb *pcb, const struct abi_frame_slot *next)
{
    struct tcp_hdr segment;
    if (next == NULL || next->bytes < NETWORK_BULK_BYTES || next->bytes > ABI_FRAME_BYTES_MAX)
        return false;
    const struct heads heads = heads_of_frame(next);
    return heads_connection(&heads, &segment) == pcb && lwip_ntohl(segment.seqno) == pcb->rcv_nxt;
}

void recovery_continue(const struct heads *heads, uint32_t before,
                       const struct abi_frame_slot *next)
{
    struct tcp_hdr segment;
    struct tcp_pcb *pcb = heads_connection(heads, &segment);
    if (pcb == NULL || pcb->rcv_nxt == before)
        return;
    if (TCP_SEQ_GEQ(pcb->rcv_nxt, (u32_t)recovery_of(pcb)) ||
        pcb->rcv_nxt - before < NETWORK_BULK_BYTES)
        set_recovery(pcb, 0);
    else if (!continues(pcb, next))
        ask_for_more(pcb);
}

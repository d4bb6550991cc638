#include "drivers/net/link_sender.h"

#include <string.h>

#include "drivers/timer.h"
#include "include/check.h"

#include "lwip/priv/tcp_priv.h"
#include "lwip/tcp.h"

/* lwIP counts buffers: a segment has one for its header, and one that refers to the ring. */
enum { BUFFERS_PER_SEGMENT = 2 };

static_assert(TCP_SND_BUF >= LINK_WINDOW_BYTES_MAX, "lwIP takes the widest window");
static_assert(TCP_SND_QUEUELEN >= LINK_WINDOW_BYTES_MAX / LINK_SEGMENT_BYTES * BUFFERS_PER_SEGMENT,
              "lwIP takes its segments");
static_assert(LWIP_LINK_SEGMENTS >= LINK_SEND_MEMORY_BYTES / LINK_SEGMENT_BYTES,
              "all links can be full at once");
static_assert(MACHINE_LANES == 2 && MACHINE_PEERS_MAX == 5, "the layout below");

/* Each peer has a slot. Slots 0 and 1 own half of the memory each, and lend its middle to slots 2
 * and 3. So a change never makes a working link wait for another, whose peer may be dead. The log,
 * on lane 0, has priority over transfers of checkpoints.
 *
 *   wide     | owner's lane 0            | owner's lane 1                       |
 *   narrow   | owner's lane 0 | borrower's lane 0 | its lane 1 | owner's lane 1 | */
enum {
    OWNERS = 2,
    SLOTS = 2 * OWNERS,
    HALF_BYTES = LINK_SEND_MEMORY_BYTES / OWNERS,
};

static const size_t wide_bytes[] = {LINK_WINDOW_BYTES_MAX, HALF_BYTES - LINK_WINDOW_BYTES_MAX};
static const size_t narrow_bytes[] = {HALF_BYTES / 2 - LINK_BURST_BYTES, LINK_BURST_BYTES};

static_assert(HALF_BYTES >= LINK_WINDOW_BYTES_MAX + LINK_BURST_BYTES, "rings hold a burst");
static_assert(HALF_BYTES <= 2 * LINK_WINDOW_BYTES_MAX, "no ring exceeds the widest window");

static uint8_t memory[OWNERS][HALF_BYTES];
static struct link_sender *senders[SLOTS][MACHINE_LANES];

static size_t share_bytes(const struct link_sender *sender)
{
    const bool is_lent = senders[OWNERS + sender->slot % OWNERS][0] != NULL;
    return (is_lent ? narrow_bytes : wide_bytes)[sender->lane];
}

static bool must_resize(const struct link_sender *sender)
{
    return sender != NULL && sender->ring_bytes != share_bytes(sender);
}

static bool must_wait(const struct link_sender *sender)
{
    struct link_sender *const *owner = senders[sender->slot % OWNERS];
    return sender->slot < OWNERS ? must_resize(sender)
                                 : must_resize(owner[0]) || must_resize(owner[1]);
}

/* A ring changes only while lwIP refers to none of it. */
static void resize_if_empty(struct link_sender *sender)
{
    if (!must_resize(sender) || sender->window.acknowledged != sender->window.sent) {
        return;
    }
    const size_t bytes = share_bytes(sender);
    const size_t offset = sender->slot < OWNERS ? sender->lane * (HALF_BYTES - bytes)
                                                : (sender->lane + 1) * narrow_bytes[0];
    sender->ring = memory[sender->slot % OWNERS] + offset;
    sender->ring_bytes = bytes;
    sender->head = 0;
    sender->window.bytes_max = bytes;
    sender->window.bytes = LWIP_MIN(sender->window.bytes, bytes);
}

void link_sender_attach(struct link_sender *sender, unsigned lane)
{
    *sender = (struct link_sender){.lane = lane};
    while (senders[sender->slot][lane] != NULL) {
        sender->slot++;
        CHECK(sender->slot < SLOTS);
    }
    senders[sender->slot][lane] = sender;
    link_sender_reset(sender);
    resize_if_empty(senders[sender->slot % OWNERS][lane]);
}

void link_sender_detach(struct link_sender *sender)
{
    senders[sender->slot][sender->lane] = NULL;
    resize_if_empty(senders[sender->slot % OWNERS][sender->lane]);
}

void link_sender_reset(struct link_sender *sender)
{
    sender->head = 0;
    sender->recovery = LINK_INTACT;
    sender->slow_start_ns = UINT64_MAX;
    link_window_start(&sender->window, share_bytes(sender));
    resize_if_empty(sender);
}

size_t link_sender_room(const struct link_sender *sender, const struct tcp_pcb *tcp)
{
    /* Two are spare, for a short segment and for the ring's end. */
    const size_t used = tcp->snd_queuelen / BUFFERS_PER_SEGMENT + 2u;
    const size_t share = sender->ring_bytes / LINK_SEGMENT_BYTES;
    const size_t room = must_wait(sender) ? 0 : link_window_room(&sender->window);
    return used < share ? LWIP_MIN((share - used) * tcp->mss, room) : 0;
}

size_t link_sender_write(struct link_sender *sender, struct tcp_pcb *tcp, const uint8_t *data,
                         size_t bytes)
{
    if (tcp->snd_queuelen == 0) {
        sender->head = 0; /* light traffic stays in the caches */
    }
    size_t done = 0;
    while (done < bytes) {
        const size_t contiguous = LWIP_MIN(sender->ring_bytes - sender->head, UINT16_MAX);
        const size_t piece = LWIP_MIN(bytes - done, contiguous);
        memcpy(sender->ring + sender->head, data + done, piece);
        if (tcp_write(tcp, sender->ring + sender->head, (u16_t)piece, 0) != ERR_OK) {
            break;
        }
        sender->head = (sender->head + piece) % sender->ring_bytes;
        done += piece;
    }
    if (done > 0) {
        link_window_sent(&sender->window, done, timer_now_ns());
    }
    return done;
}

/* The position in the stream of a sequence number that is not yet acknowledged. */
static uint64_t position_of(const struct link_sender *sender, const struct tcp_pcb *tcp,
                            uint32_t sequence)
{
    return sender->window.sent - (tcp->snd_lbb - sequence);
}

static void note_fast_retransmission(struct link_sender *sender, struct tcp_pcb *tcp)
{
    if (sender->recovery == LINK_INTACT) {
        sender->recovery = LINK_FIRST_LOSS;
        sender->recovery_end = position_of(sender, tcp, tcp->snd_nxt);
        sender->ssthresh = tcp->ssthresh;
    }
    tcp->ssthresh = sender->ssthresh; /* the losses of one window halve it only once */
}

/* lwIP's fast retransmission repairs one loss in a window. A second one waits for the timeout,
 * which is long enough for an election. So a partial acknowledgement (RFC 6582) restarts from the
 * gap at once, in slow start. */
void link_sender_acknowledged(struct link_sender *sender, struct tcp_pcb *tcp)
{
    if (sender->recovery == LINK_INTACT) {
        return;
    }
    const uint64_t acknowledged = position_of(sender, tcp, tcp->lastack);
    if (sender->recovery == LINK_FIRST_LOSS && acknowledged < sender->recovery_end &&
        tcp_rexmit_rto_prepare(tcp) == ERR_OK) {
        tcp_clear_flags(tcp, TF_RTO);
        sender->recovery_end = position_of(sender, tcp, tcp->snd_nxt);
    }
    sender->recovery = acknowledged > sender->recovery_end ? LINK_INTACT : LINK_REPAIRING;
    /* A closed gap acknowledges much at once. A burst of that size would be lost again. */
    const uint32_t next =
        tcp->unsent != NULL ? lwip_ntohl(tcp->unsent->tcphdr->seqno) : tcp->snd_nxt;
    const uint32_t in_flight = TCP_SEQ_GT(next, tcp->lastack) ? next - tcp->lastack : 0;
    const uint32_t burst = LWIP_MAX(tcp->ssthresh / 8, LWIP_TCP_CALC_INITIAL_CWND(tcp->mss));
    tcp->cwnd = LWIP_MIN(tcp->cwnd, in_flight + burst);
}

void link_sender_poll(struct link_sender *sender, struct tcp_pcb *tcp, uint64_t now_ns)
{
    link_window_update(&sender->window, TCP_SND_BUF - tcp->snd_buf, now_ns);
    resize_if_empty(sender);
    if (tcp_is_flag_set(tcp, TF_RTO)) {
        sender->recovery = LINK_INTACT; /* lwIP's recovery from a timeout takes over */
        sender->slow_start_ns = now_ns + LINK_REMEASURE_MS * 1000000ull;
    } else if (tcp_is_flag_set(tcp, TF_INFR)) {
        note_fast_retransmission(sender, tcp);
    } else if (now_ns >= sender->slow_start_ns) {
        /* A stalled peer causes timeouts too. The threshold that they leave would make the window
         * grow by one segment a round trip, for as long as the link lives. */
        tcp->ssthresh = LINK_WINDOW_BYTES_MAX;
        sender->slow_start_ns = UINT64_MAX;
    }
    /* A loss halves the congestion window, which has no effect if that is far above ours. */
    const tcpwnd_size_t limit = (tcpwnd_size_t)LWIP_MAX(sender->window.bytes, LINK_BURST_BYTES);
    tcp->cwnd = LWIP_MIN(tcp->cwnd, limit);
}

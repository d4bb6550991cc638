#include "objects/network/recovery.h"

#include <lwip/priv/tcp_priv.h>

#include "objects/core/abi_calls.h"
#include "objects/core/limits.h"
#include "objects/network/heads.h"
#include "objects/network/network.h"
#include "objects/network/pcb_extra.h"
#include "objects/network/tcp_index.h"

#define NS_PER_MS 1000000ull
/* The same empty ACK so often makes a peer retransmit at once (three duplicates of it). */
#define DUPLICATE_ACKS 4

/* Up to a window of what a peer had sent is lost with the old host, and a peer that retransmits one
 * segment at a time for three duplicate ACKs waits for its timer, a second or more, before each other
 * one. So until all that it can have had under way has come, each segment that comes is acknowledged
 * often enough to make it send the next one. The end of that stretch is kept with the connection. */
#define RECOVERING (1ull << 32)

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
    struct tcp_pcb *next;
    recovery_ends_ns = abi_clock() + NETWORK_RECOVERY_MS * NS_PER_MS;
    for (struct tcp_pcb *pcb = tcp_active_pcbs; pcb != NULL; pcb = next) {
        next = pcb->next;
        if (pcb->state >= ESTABLISHED && tcp_index_peer(pcb) == NULL) {
            const u32_t window = LWIP_MAX(pcb->rcv_wnd, TCP_WND_START);
            set_recovery(pcb, RECOVERING | (u32_t)(pcb->rcv_nxt + window));
            ask_for_more(pcb);
        }
    }
    /* Only now, because retransmissions can fill the ring. */
    for (struct tcp_pcb *pcb = tcp_active_pcbs; pcb != NULL; pcb = next) {
        next = pcb->next;
        if (pcb->unacked == NULL && pcb->unsent == NULL && (pcb->flags & TF_ACK_NOW) == 0)
            continue;
        u8_t retries = pcb->nrtx; /* a failover is no timeout of the peer's */
        if (pcb->unacked != NULL)
            tcp_rexmit_rto(pcb);
        else
            (void)tcp_output(pcb);
        pcb->nrtx = retries;
    }
}

struct tcp_pcb *recovery_connection(const struct heads *heads)
{
    struct tcp_hdr segment;
    if (recovery_ends_ns != 0 && abi_clock() >= recovery_ends_ns)
        recovery_ends_ns = 0; /* so that further frames need no call of the kernel */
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
    if (TCP_SEQ_GEQ(pcb->rcv_nxt, (u32_t)recovery_of(pcb)))
        set_recovery(pcb, 0);
    else if (!continues(pcb, next))
        ask_for_more(pcb);
}

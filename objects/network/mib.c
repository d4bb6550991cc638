#include "objects/network/mib.h"

#include <lwip/priv/tcp_priv.h>

#include "objects/core/state.h"
#include "objects/network/tcp_index.h"

STATE_HOT_VARIABLE(struct mib, mib);

struct mib *mib_counters(void)
{
    return &STATE(mib);
}

void mib_note_segment(const struct tcp_pcb *pcb, const struct tcp_hdr *head, unsigned bytes)
{
    const bool is_bare =
        bytes == TCPH_HDRLEN_BYTES(head) && (TCPH_FLAGS(head) & (TCP_SYN | TCP_FIN)) == 0;
    if (!is_bare && pcb != NULL && TCP_SEQ_LT(lwip_ntohl(head->seqno), pcb->snd_nxt))
        STATE(mib).segments_retransmitted++;
    else
        STATE(mib).segments_sent++;
}

unsigned mib_established(void)
{
    unsigned count = 0;
    for (const struct tcp_pcb *pcb = tcp_active_pcbs; pcb != NULL; pcb = pcb->next)
        count += pcb->state == ESTABLISHED || pcb->state == CLOSE_WAIT;
    return count;
}

unsigned mib_time_wait(void)
{
    return tcp_index_count(TCP_QUEUE_TIME_WAIT);
}

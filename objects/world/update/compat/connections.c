/* Converts the TCP connections of worlds from before window scaling. They stay unscaled. */
#include <assert.h>
#include <string.h>

#include <lwip/memp.h>
#include <lwip/tcp.h>

#include "objects/core/state.h"

struct tcp_pcb_before_8 {
    ip_addr_t local_ip, remote_ip;
    u8_t netif_idx, so_options, tos, ttl;
    struct tcp_pcb *next;
    void *callback_arg;
    struct tcp_pcb_ext_args ext_args[1];
    enum tcp_state state;
    u8_t prio;
    u16_t local_port, remote_port, flags;
    u8_t polltmr, pollinterval, last_timer;
    u32_t tmr, rcv_nxt;
    u16_t rcv_wnd, rcv_ann_wnd;
    u32_t rcv_ann_right_edge;
    s16_t rtime;
    u16_t mss;
    u32_t rttest, rtseq;
    s16_t sa, sv, rto;
    u8_t nrtx, dupacks;
    u32_t lastack;
    u16_t cwnd, ssthresh;
    u32_t rto_end, snd_nxt, snd_wl1, snd_wl2, snd_lbb;
    u16_t snd_wnd, snd_wnd_max, snd_buf, snd_queuelen, unsent_oversize, bytes_acked;
    struct tcp_seg *unsent, *unacked, *ooseq;
    struct pbuf *refused_data;
    struct tcp_pcb_listen *listener;
    tcp_sent_fn sent;
    tcp_recv_fn recv;
    tcp_connected_fn connected;
    tcp_poll_fn poll;
    tcp_err_fn errf;
    u32_t keep_idle, keep_intvl, keep_cnt;
    u8_t persist_cnt, persist_backoff, persist_probe, keep_cnt_sent;
};

static_assert(sizeof(struct tcp_pcb) == sizeof(struct tcp_pcb_before_8), "converted in place");
static_assert(offsetof(struct tcp_pcb, rcv_wnd) == offsetof(struct tcp_pcb_before_8, rcv_wnd) &&
                  offsetof(struct tcp_pcb, poll) == offsetof(struct tcp_pcb_before_8, poll),
              "only the members between these two have moved");

static void convert(struct tcp_pcb *pcb)
{
    struct tcp_pcb_before_8 old;
    memcpy(&old, pcb, sizeof old);
    pcb->rcv_wnd = old.rcv_wnd;
    pcb->rcv_ann_wnd = old.rcv_ann_wnd;
    pcb->rcv_ann_right_edge = old.rcv_ann_right_edge;
    pcb->rtime = old.rtime;
    pcb->mss = old.mss;
    pcb->rttest = old.rttest;
    pcb->rtseq = old.rtseq;
    pcb->sa = old.sa;
    pcb->sv = old.sv;
    pcb->rto = old.rto;
    pcb->nrtx = old.nrtx;
    pcb->dupacks = old.dupacks;
    pcb->lastack = old.lastack;
    pcb->cwnd = old.cwnd;
    pcb->ssthresh = old.ssthresh;
    pcb->rto_end = old.rto_end;
    pcb->snd_nxt = old.snd_nxt;
    pcb->snd_wl1 = old.snd_wl1;
    pcb->snd_wl2 = old.snd_wl2;
    pcb->snd_lbb = old.snd_lbb;
    pcb->snd_wnd = old.snd_wnd;
    pcb->snd_wnd_max = old.snd_wnd_max;
    pcb->snd_buf = old.snd_buf;
    pcb->snd_queuelen = old.snd_queuelen;
    pcb->unsent_oversize = old.unsent_oversize;
    pcb->bytes_acked = old.bytes_acked;
    pcb->unsent = old.unsent;
    pcb->unacked = old.unacked;
    pcb->ooseq = old.ooseq;
    pcb->refused_data = old.refused_data;
    pcb->sent = old.sent;
    pcb->recv = old.recv;
    pcb->listener = old.listener;
    if (old.connected != NULL)
        pcb->connected = old.connected;
    pcb->snd_scale = pcb->rcv_scale = 0;
}

/* An unbound connection is in no list, so this visits each place of the pool that was ever used. A
 * free place keeps its link, which is in its first bytes. */
static void convert_connections(struct state_memory *memory)
{
    (void)memory;
    const struct memp_desc *pool = memp_pools[MEMP_TCP_PCB];
    uint8_t *first = LWIP_MEM_ALIGN(pool->base);
    for (size_t i = 0; i < pool->stats->max; i++)
        convert((void *)(first + i * pool->size));
}

STATE_CONVERSION(8, tcp_pcb, NULL, convert_connections);

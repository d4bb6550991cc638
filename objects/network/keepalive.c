#include "objects/network/keepalive.h"

#include <lwip/priv/tcp_priv.h>

#include "objects/core/state.h"
#include "objects/network/tunables.h"

/* No probe of TCP_QUEUE_KEEPALIVE is due within `ticks` from `since`. */
struct keepalive_timer {
    uint32_t since, ticks;
};

STATE_VARIABLE(struct keepalive_timer, keepalive_timer);

static bool is_on(const struct tcp_pcb *pcb)
{
    return ip_get_option(pcb, SOF_KEEPALIVE) &&
           (pcb->state == ESTABLISHED || pcb->state == CLOSE_WAIT);
}

/* After so long a silence, the next tick sends a probe or gives up. */
static uint32_t silence_max(const struct tcp_pcb *pcb)
{
    return (pcb->keep_idle + pcb->keep_cnt_sent * pcb->keep_intvl) / TCP_SLOW_INTERVAL;
}

static uint32_t ticks_left(uint32_t since, uint32_t ticks)
{
    return ticks - LWIP_MIN(tcp_ticks - since, ticks);
}

static uint32_t timer_ticks_left(void)
{
    return ticks_left(STATE(keepalive_timer).since, STATE(keepalive_timer).ticks);
}

void keepalive_enable(struct tcp_pcb *pcb)
{
    const u32_t idle_ms = tunable_get(TUNABLE_KEEPALIVE_TIME) * 1000;
    const u32_t interval_ms = tunable_get(TUNABLE_KEEPALIVE_INTVL) * 1000;
    const u32_t probes = tunable_get(TUNABLE_KEEPALIVE_PROBES);
    if (ip_get_option(pcb, SOF_KEEPALIVE) && pcb->keep_idle == idle_ms &&
        pcb->keep_intvl == interval_ms && pcb->keep_cnt == probes)
        return;
    ip_set_option(pcb, SOF_KEEPALIVE);
    pcb->keep_idle = idle_ms;
    pcb->keep_intvl = interval_ms;
    pcb->keep_cnt = probes;
    tcp_index_touch(pcb);
}

enum tcp_queue keepalive_schedule(const struct tcp_pcb *pcb)
{
    if (!is_on(pcb))
        return TCP_QUEUE_NONE;
    const uint32_t left = ticks_left(pcb->tmr, silence_max(pcb));
    if (left == 0)
        return TCP_QUEUE_TIMER;
    if (left < timer_ticks_left() || tcp_index_count(TCP_QUEUE_KEEPALIVE) == 0)
        STATE(keepalive_timer) = (struct keepalive_timer){tcp_ticks, left};
    return TCP_QUEUE_KEEPALIVE;
}

uint32_t keepalive_plan(void)
{
    struct tcp_pcb *pcb = tcp_index_first(TCP_QUEUE_KEEPALIVE);
    if (pcb != NULL && timer_ticks_left() == 0) {
        STATE(keepalive_timer) = (struct keepalive_timer){tcp_ticks, UINT32_MAX};
        for (struct tcp_pcb *next; pcb != NULL; pcb = next) {
            next = tcp_index_next(pcb);
            tcp_index_move(pcb, keepalive_schedule(pcb));
        }
    }
    return tcp_index_count(TCP_QUEUE_KEEPALIVE) == 0 ? 0 : timer_ticks_left();
}

/* Without a route no probe will ever leave, so that time counts. */
void keepalive_forgive_delay(struct tcp_pcb *pcb, bool is_late)
{
    const uint32_t most = silence_max(pcb) - is_late;
    if (is_on(pcb) && tcp_ticks - pcb->tmr > most &&
        (pcb->netif_idx != NETIF_NO_INDEX || ip_route(&pcb->local_ip, &pcb->remote_ip) != NULL))
        pcb->tmr = tcp_ticks - most;
}

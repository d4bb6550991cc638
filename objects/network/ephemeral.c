#include "objects/network/ephemeral.h"

#include <lwip/priv/tcp_priv.h>
#include <lwip/udp.h>

#include "objects/network/tcp_index.h"
#include "objects/network/tunables.h"

enum { REUSE_NONE, REUSE_ALL, REUSE_LOOPBACK }; /* tcp_tw_reuse */

static bool list_has(const struct tcp_pcb *pcb, uint16_t port)
{
    while (pcb != NULL && pcb->local_port != port)
        pcb = pcb->next;
    return pcb != NULL;
}

/* These two return for how many ports in a row, from `port` on, they know that they are taken. */

static unsigned tcp_taken_from(uint16_t port)
{
    return tcp_index_port_count(port) != 0;
}

/* One pass over the sockets covers 63 ports, as thousands in a row may be taken. */
static unsigned udp_taken_from(uint16_t port)
{
    uint64_t taken = 0;
    for (const struct udp_pcb *pcb = udp_pcbs; pcb != NULL; pcb = pcb->next) {
        const unsigned offset = (unsigned)pcb->local_port - port;
        taken |= offset < 63 ? 1ull << offset : 0;
    }
    return (unsigned)__builtin_ctzll(~taken);
}

static uint16_t search(uint16_t *last, unsigned (*taken_from)(uint16_t port))
{
    const unsigned first = tunable_get(TUNABLE_LOCAL_PORT_FIRST);
    const unsigned count = tunable_get(TUNABLE_LOCAL_PORT_LAST) + 1 - first;
    for (unsigned tried = 0, taken; tried < count; tried += taken) {
        *last = (uint16_t)(first + (*last + 1u - first) % count);
        taken = taken_from(*last);
        taken = LWIP_MIN(taken, first + count - *last);
        if (taken == 0)
            return *last;
        *last = (uint16_t)(*last + taken - 1);
    }
    return 0;
}

static uint16_t reuse_time_wait(void)
{
    const unsigned reuse = tunable_get(TUNABLE_TW_REUSE);
    struct tcp_pcb *pcb = reuse == REUSE_NONE ? NULL : tcp_index_first(TCP_QUEUE_TIME_WAIT);
    for (; pcb != NULL; pcb = tcp_index_next(pcb)) {
        const uint16_t port = pcb->local_port;
        if (port >= tunable_get(TUNABLE_LOCAL_PORT_FIRST) &&
            port <= tunable_get(TUNABLE_LOCAL_PORT_LAST) && pcb != tcp_input_pcb &&
            (reuse == REUSE_ALL || ip_addr_isloopback(&pcb->remote_ip)) &&
            tcp_index_port_count(port) == 1) {
            tcp_abort(pcb);
            return port;
        }
    }
    return 0;
}

uint16_t ephemeral_tcp_port(uint16_t *last)
{
    const uint16_t port = search(last, tcp_taken_from);
    return port != 0 ? port : reuse_time_wait();
}

uint16_t ephemeral_udp_port(uint16_t *last)
{
    return search(last, udp_taken_from);
}

uint16_t ephemeral_shared_port(const struct tcp_pcb *pcb)
{
    const unsigned first = tunable_get(TUNABLE_LOCAL_PORT_FIRST);
    const unsigned count = tunable_get(TUNABLE_LOCAL_PORT_LAST) + 1 - first;
    const unsigned start = lwip_random() % count;
    for (unsigned i = 0; i < count; i++) {
        const uint16_t port = (uint16_t)(first + (start + i) % count);
        if (tcp_index_find(NULL, &pcb->local_ip, port, &pcb->remote_ip, pcb->remote_port) == NULL &&
            !list_has(tcp_listen_pcbs.pcbs, port))
            return port;
    }
    return 0;
}

#include "objects/network/at_work.h"

#include <lwip/ip.h>
#include <lwip/netif.h>
#include <lwip/priv/tcp_priv.h>
#include <string.h>

#include "objects/core/abi_calls.h"
#include "objects/network/netns/bridge.h"

static struct packet_at_work packet_of(const struct tcp_pcb *pcb)
{
    struct packet_at_work packet = {
        .exists = true, .local_port = pcb->local_port, .remote_port = pcb->remote_port};
    if (IP_IS_V6(&pcb->remote_ip))
        memcpy(packet.remote_address, ip_2_ip6(&pcb->remote_ip)->addr, 16);
    else
        memcpy(packet.remote_address, &ip_2_ip4(&pcb->remote_ip)->addr, 4);
    return packet;
}

struct packet_at_work network_packet_at_work(void)
{
    if (tcp_input_pcb != NULL)
        return packet_of(tcp_input_pcb);
    return (struct packet_at_work){.exists = ip_current_input_netif() != NULL};
}

/* The packets of a queue form one chain. */
static void drop_loopback_packets(struct netif *netif)
{
    if (netif->loop_first == NULL)
        return;
    (void)pbuf_free(netif->loop_first);
    netif->loop_first = netif->loop_last = NULL;
    netif->loop_cnt_current = 0;
}

void network_reject_packet(const struct packet_at_work *packet)
{
    for (struct netif *netif = netif_list; netif != NULL; netif = netif->next)
        drop_loopback_packets(netif);
    bridge_visit_ports(drop_loopback_packets);
    abi_ring_state()->receive_consumed = abi_receive_info()->produced;
    for (struct tcp_pcb *pcb = tcp_active_pcbs; pcb != NULL; pcb = pcb->next) {
        const struct packet_at_work its = packet_of(pcb);
        if (its.local_port == packet->local_port && its.remote_port == packet->remote_port &&
            memcmp(its.remote_address, packet->remote_address, sizeof its.remote_address) == 0) {
            tcp_abort(pcb);
            return;
        }
    }
}

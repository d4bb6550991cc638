/* Included before each source of the world's lwIP: the macros of objects/lwip-2.2.1.patch. */
#ifndef OBJECTS_NETWORK_LWIP_HOOKS_H
#define OBJECTS_NETWORK_LWIP_HOOKS_H

#include "objects/network/ephemeral.h"
#include "objects/network/gso.h"
#include "objects/network/netns/bridge.h"
#include "objects/network/netns/publish.h"
#include "objects/network/pools.h"
#include "objects/network/tcp_index.h"

#define LWIP_NAMESPACE_OF(index) netns_of_index(index)
#define LWIP_NAMESPACE_NETIF(index) bridge_netif(index)
#define LWIP_HOOK_TCP_FIND_LISTENER(index, address, port) \
    (netns_of_index(index) == NETNS_FIRST ? publish_admit_segment(address, port) : NULL)

#define LWIP_TCP_INDEX
#define TCP_REG(list, pcb) tcp_index_add(list, pcb)
#define TCP_RMV(list, pcb) tcp_index_remove(list, pcb)
#define TCP_TOUCH(pcb) tcp_index_touch(pcb)
#define TCP_TIMER_FIRST() tcp_index_first(TCP_QUEUE_CHANGED)
#define TCP_TIMER_NEXT(pcb) tcp_index_next(pcb)
#define TCP_INPUT_FIRST(list, head) \
    tcp_index_input((head)->dest, (head)->src, &(list) == &tcp_tw_pcbs)

#define LWIP_HOOK_TCP_FIT_UNSENT(pcb, window) gso_fit_unsent(pcb, window)

#define LWIP_ARP_TABLE_FILENAME "objects/network/arp_table.h"

#define LWIP_HOOK_MEMP_MALLOC(pool) pools_allocate(pool)
#define LWIP_HOOK_MEMP_FREE(pool, element) pools_free(pool, element)

#define LWIP_HOOK_TCP_NEW_PORT(last) ephemeral_tcp_port(last)
#define LWIP_HOOK_TCP_SHARED_PORT(pcb) ephemeral_shared_port(pcb)
#define LWIP_HOOK_UDP_NEW_PORT(last) ephemeral_udp_port(last)
#define LWIP_LOOPBACK_NETWORK
#define LWIP_TCP_CALC_INITIAL_CWND(mss) (10u * (mss)) /* RFC 6928 */

#endif

/* Included before each source of the world's lwIP: the macros of objects/lwip-2.2.1.patch. */
#ifndef OBJECTS_NETWORK_NETNS_LWIP_HOOKS_H
#define OBJECTS_NETWORK_NETNS_LWIP_HOOKS_H

#include "objects/network/netns/bridge.h"
#include "objects/network/netns/publish.h"

#define LWIP_NAMESPACE_OF(index) netns_of_index(index)
#define LWIP_NAMESPACE_NETIF(index) bridge_netif(index)
#define LWIP_HOOK_TCP_FIND_LISTENER(index, address, port) \
    (netns_of_index(index) == NETNS_FIRST ? publish_find_listener(address, port) : NULL)

#endif

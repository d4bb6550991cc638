/* Converts addresses and errors between endpoint.h and lwIP. For socket code only. */
#ifndef OBJECTS_ENDPOINT_LWIP_H
#define OBJECTS_ENDPOINT_LWIP_H

#include <string.h>

#include <lwip/err.h>
#include <lwip/ip_addr.h>

#include "objects/core/threads.h"
#include "objects/network/endpoint.h"

_Static_assert((int)ENDPOINT_IP6 == IPADDR_TYPE_V6 && (int)ENDPOINT_BOTH == IPADDR_TYPE_ANY,
               "versions are lwIP's types");

static inline ip_addr_t endpoint_address(const struct endpoint *endpoint)
{
    ip_addr_t address;
    memset(&address, 0, sizeof address);
    IP_SET_TYPE_VAL(address, endpoint->version);
    memcpy(&address, endpoint->address6,
           IP_IS_V6_VAL(address) ? sizeof endpoint->address6 : sizeof endpoint->address);
    return address;
}

static inline struct endpoint endpoint_of(const ip_addr_t *address, u16_t port)
{
    struct endpoint endpoint = {.port = port, .version = IP_GET_TYPE(address)};
    memcpy(endpoint.address6, address,
           IP_IS_V6_VAL(*address) ? sizeof endpoint.address6 : sizeof endpoint.address);
    return endpoint;
}

/* `address` points into a packet. */
static inline struct endpoint endpoint_at(bool six, const uint8_t *address, unsigned port)
{
    struct endpoint endpoint = {.port = (uint16_t)port,
                                .version = six ? ENDPOINT_IP6 : ENDPOINT_IP4};
    memcpy(endpoint.address6, address, six ? sizeof endpoint.address6 : sizeof endpoint.address);
    return endpoint;
}

static inline enum network_status network_status_of(err_t error)
{
    switch (error) {
    case ERR_OK:
        return NETWORK_OK;
    case ERR_USE:
        return NETWORK_IN_USE;
    case ERR_RTE:
        return NETWORK_UNREACHABLE;
    case ERR_RST:
        return NETWORK_RESET;
    case ERR_ABRT:
    case ERR_CLSD:
        return NETWORK_ABORTED;
    case ERR_MEM:
    case ERR_BUF:
        return NETWORK_FULL;
    default:
        return NETWORK_INVALID;
    }
}

/* Wakes the threads that wait for a change of the socket `what`. */
static inline void network_event(const void *what)
{
    threads_wake_all(what);
    threads_wake_all(&threads_any_event);
}

#endif

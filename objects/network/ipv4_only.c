/* ipv6.h, for a world that has none. */
#include "objects/network/ipv6.h"

#include "objects/core/abi_calls.h"

void ipv6_take_over(struct netif *netif, bool is_loop)
{
    (void)netif, (void)is_loop;
}

void ipv6_leave(struct netif *netif)
{
    (void)netif;
}

void ipv6_resume(struct netif *interface)
{
    (void)interface;
}

void ipv6_leave_others(struct netif *interface)
{
    (void)interface;
}

bool ipv6_is_own(struct netif *interface, const ip_addr_t *address)
{
    (void)interface, (void)address;
    return false;
}

bool ipv6_admit(struct netif *interface, const struct heads *heads)
{
    (void)interface, (void)heads;
    return false;
}

void ipv6_digest(struct netif *interface, const struct heads *heads)
{
    (void)interface, (void)heads;
}

void ipv6_run(struct netif *interface, uint64_t now_ns)
{
    (void)interface, (void)now_ns;
}

uint64_t ipv6_plan(struct netif *interface, uint64_t now_ns)
{
    (void)interface, (void)now_ns;
    return ABI_NEVER;
}

/* The kernel's network code and its lwIP, for tests with several nodes in one process.
 *
 * Their state is static. So tests.mk links one copy for each node, with all symbols made local,
 * and each copy registers its functions before main. */
#ifndef EIDOLON_TESTS_NET_STACK_H
#define EIDOLON_TESTS_NET_STACK_H

#include "drivers/net/links.h"
#include "drivers/net/net.h"

struct net_stack {
    __typeof__(net_start) *start;
    __typeof__(net_poll) *poll;
    __typeof__(links_room) *room;
    __typeof__(links_send) *send;
    __typeof__(links_flush) *flush;
    __typeof__(links_reset) *reset;
    __typeof__(net_set_peers) *set_peers;
};

/* Defined by the test. `stack` is borrowed for ever. */
void net_stack_register(const struct net_stack *stack);

#endif

#include "tests/unit/drivers/net_stack.h"

#include "drivers/net/time_server.h"
#include "drivers/net/world_port.h"

__attribute__((constructor)) static void register_copy(void)
{
    static const struct net_stack stack = {net_start,   net_poll,    links_room,   links_send,
                                           links_flush, links_reset, net_set_peers};
    net_stack_register(&stack);
}

/* These nodes have no world and no time server. */

void world_port_start(const struct boot_config *boot, const struct boot_network *network,
                      const struct net_events *events)
{
    (void)boot;
    (void)network;
    (void)events;
}

void world_port_watch(const uint8_t *frame, size_t bytes)
{
    (void)frame;
    (void)bytes;
}

bool world_port_owns(const uint8_t *frame, size_t bytes)
{
    (void)frame;
    (void)bytes;
    return false;
}

void world_port_receive(uint8_t *frame, size_t bytes)
{
    (void)frame;
    (void)bytes;
}

void world_port_answer(const uint8_t *frame)
{
    (void)frame;
}

void world_port_hold(bool hold)
{
    (void)hold;
}

void world_port_tick(uint64_t now_ns)
{
    (void)now_ns;
}

uint64_t world_port_next_deadline_ns(void)
{
    return UINT64_MAX;
}

void time_server_start(void (*reported)(void *context, const struct machine_time *time),
                       void *context)
{
    (void)reported;
    (void)context;
}

void time_server_set(const uint8_t address[4], uint16_t port)
{
    (void)address;
    (void)port;
}

bool time_server_is(const uint8_t address[4])
{
    (void)address;
    return false;
}

void time_server_tick(uint64_t now_ns)
{
    (void)now_ns;
}

uint64_t time_server_next_deadline_ns(void)
{
    return UINT64_MAX;
}

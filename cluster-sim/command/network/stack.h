/* The TCP stack of the port forwards: lwIP, at the gateway's address on the cluster's network.
 *
 * libslirp shares that address. It gets all other frames, and resets unknown connections. Addresses
 * are fixed, so there is no ARP. lwIP's timers stop while no connection needs them, so that an idle
 * process never wakes.
 *
 * Files that include lwIP's headers are compiled with lwip_flags_host (drivers/lwip.mk). */
#ifndef EIDOLON_COMMAND_STACK_H
#define EIDOLON_COMMAND_STACK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "cluster-sim/command/base/poll.h"

struct tcp_pcb;

/* Call once per process. `output` borrows each outgoing frame. */
void stack_init(void (*output)(void *context, const uint8_t *frame, size_t bytes), void *context);

/* Take a frame (COMMAND_FRAME_BYTES_MIN or longer) that came to the gateway. False: it is for no
 * connection of ours. */
bool stack_input(const uint8_t *frame, size_t bytes);

/* Allocate a connection from `local_port`, or another port if that is taken. NULL: none is free. */
struct tcp_pcb *stack_open(uint16_t local_port, const uint8_t address[4], uint16_t port);

/* Wake up for the next tick if a connection needs it. */
void stack_fill(struct poll_set *set, uint64_t now_ms);
bool stack_tick_due(uint64_t now_ms);
void stack_tick(uint64_t now_ms);

/* Send a datagram, which begins with its UDP header, from the gateway's address. It may be lost. */
void stack_send_udp(const uint8_t address[4], const void *datagram, uint16_t bytes);

/* Where packets for the address of `node` go. */
void stack_set_node_mac(unsigned node, const uint8_t mac[6]);

#endif

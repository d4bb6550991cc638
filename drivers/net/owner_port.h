/* The TCP port of the built-in agent and the installer: crypto/owner_server.h on lwIP.
 *
 * Anybody on the LAN can connect, so the port has fixed shares of lwIP's pcbs and segments
 * (lwipopts.h), and its own stream buffers. It holds none of lwIP's receive buffers between two
 * frames. So it cannot take anything from the links to peers. */
#ifndef EIDOLON_DRIVERS_OWNER_PORT_H
#define EIDOLON_DRIVERS_OWNER_PORT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "crypto/owner_server.h"

/* The size of owner_port_start's memory, including the server's. It needs alignment 64. */
size_t owner_port_memory_bytes(const struct owner_server_config *config);

/* Listen on the owner address, which is started already. Takes `memory`. `config` has at most 15
 * slots; its transport is ignored. Once. */
struct owner_server *owner_port_start(void *memory, const struct owner_server_config *config,
                                      uint16_t port);

/* Run the server, and so its `asked`. Once in each round of the loop, after net_poll. */
void owner_port_poll(uint64_t now_ns);
uint64_t owner_port_next_deadline_ns(void);

/* Whether the clients have acknowledged all that was sent. For a last reply before a reboot. */
bool owner_port_is_drained(void);

/* For owner_address.c. After each frame, owner_port_trim frees what exceeds the shares. */
void owner_port_trim(void);
bool owner_port_has_connections(void);

#endif

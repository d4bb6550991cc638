/* lwIP's DNS client. Nothing asks it for a name: programs ask the resolver themselves, as on Linux.
 * Its variables and its gate belong to the form of the state (objects/world/update/README.md),
 * which keeps them here. */
#ifndef OBJECTS_RESOLVER_H
#define OBJECTS_RESOLVER_H

#include <stddef.h>
#include <stdint.h>

#include "objects/network/endpoint.h"

/* The resolver's address; 0.0.0.0: none. */
void resolver_set(const uint8_t address[4]);

/* For network.c: lwIP is given this packet next. It tells nobody why an answer has no address. */
void resolver_hear(const uint8_t *packet, size_t bytes);

/* For network.c: run what is due, and tell when there is more (world clock). */
void resolver_poll(uint64_t now_ns);
uint64_t resolver_due_ns(void);

#endif

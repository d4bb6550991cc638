/* lwIP's DNS client. It is unused: programs query the name server themselves, as on Linux. It
 * remains because its variables and gate are in the state layout
 * (objects/world/update/README.md). */
#ifndef OBJECTS_RESOLVER_H
#define OBJECTS_RESOLVER_H

#include <stddef.h>
#include <stdint.h>

#include "objects/network/endpoint.h"

/* Sets the name server; 0.0.0.0: none. */
void resolver_set(const uint8_t address[4]);

/* For network.c, before lwIP gets the packet: detects SERVFAIL, which lwIP does not report. */
void resolver_hear(const uint8_t *packet, size_t bytes);

/* For network.c: run the timer, and return its next deadline (world clock). */
void resolver_poll(uint64_t now_ns);
uint64_t resolver_due_ns(void);

#endif

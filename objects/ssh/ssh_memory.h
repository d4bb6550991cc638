/* Page allocator for SSH connections and WebSockets. It has its own pool, so clients take no memory
 * from programs or the network, and a keystroke dirties few pages. */
#ifndef OBJECTS_SSH_SSH_MEMORY_H
#define OBJECTS_SSH_SSH_MEMORY_H

#include <stddef.h>
#include <stdint.h>

/* Provide the page-aligned pool, once, at first boot. At most SSH_MEMORY_PAGES_MAX are used. */
void ssh_memory_init(uint8_t *base, size_t bytes);

/* Allocate uninitialised memory, or return NULL. */
void *ssh_memory_take(size_t bytes);
void ssh_memory_give(void *memory);

#endif

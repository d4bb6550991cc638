/* Helpers shared by poll, select and epoll. */
#ifndef OBJECTS_LINUX_EVENTS_POLL_H
#define OBJECTS_LINUX_EVENTS_POLL_H

#include <stddef.h>
#include <stdint.h>

/* Use the signal mask at user address `mask` (0: no change) until the call ends. A handler that
 * interrupts the wait still runs under it. */
int64_t poll_block(uint64_t mask, size_t mask_bytes);
/* Convert the timespec at user address `timeout` to a deadline; 0 gives ABI_NEVER. */
int64_t poll_deadline(uint64_t timeout, uint64_t *deadline_ns);

#endif

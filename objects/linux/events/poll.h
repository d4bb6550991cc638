/* What all calls that wait for files have in common. */
#ifndef OBJECTS_LINUX_EVENTS_POLL_H
#define OBJECTS_LINUX_EVENTS_POLL_H

#include <stddef.h>
#include <stdint.h>

/* Until the call has ended, this program's mask of blocked signals holds; 0: its own does. A handler
 * that ends the wait still finds it. */
int64_t poll_block(uint64_t mask, size_t mask_bytes);
/* Of the time that stands there; 0: ABI_NEVER. */
int64_t poll_deadline(uint64_t timeout, uint64_t *deadline_ns);

#endif

/* Process isolation: programs cannot reach the Linux layer's memory (include/abi/isolation.h).
 *
 * It is on unless the owner has switched it off. The kernel provides it, so world_run has none. */
#ifndef OBJECTS_LINUX_ENTRY_ISOLATION_H
#define OBJECTS_LINUX_ENTRY_ISOLATION_H

#include <stdbool.h>
#include <stdint.h>

/* All of these are called while no thread runs. */

/* Called at first boot and after a live update. */
void isolation_start(void);
/* In each round of the scheduler: asks the kernel again if the node may be another one. */
void isolation_poll(void);
void isolation_switch(bool on);

/* As `isolation` in struct abi_notices. */
uint32_t isolation_state(void);

#endif

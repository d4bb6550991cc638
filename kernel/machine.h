/* The seam (include/machine.h) on metal: drivers and world memory, put together. */
#ifndef EIDOLON_KERNEL_MACHINE_H
#define EIDOLON_KERNEL_MACHINE_H

#include "include/disk/boot_config.h"
#include "include/machine.h"

/* Only clocks, entropy, log and `reserve`, for code that runs without a node. After random_init. */
const struct machine *machine_services(void);

/* After all drivers have started and world_memory_init: fill in the seam, with
 * the world program that `boot` names. Returned struct is static and for ever. */
struct machine *machine_init(const struct boot_config *boot);

#endif

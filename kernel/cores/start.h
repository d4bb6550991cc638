/* Starts and stops the other cores. */
#ifndef EIDOLON_KERNEL_CORES_START_H
#define EIDOLON_KERNEL_CORES_START_H

#include <stdbool.h>

/* Start cores until `configured` (1 to ABI_CORES_MAX) run, including core 0. One that does not
 * answer in time, or differs from core 0, is logged and stays unused. Once at boot, before the
 * remaining RAM becomes the frame pool. */
void cores_start(unsigned configured);

/* How many ACPI lists, including core 0. During boot only. */
unsigned cores_count_listed(void);

/* Stop them until the next boot, wherever they are, even with the node lock. It does not wait. On
 * another core than 0 it does nothing. */
void cores_stop(void);

/* On another core, after its epitaph: make core 0 log it and restart the node.
 * Core 0 is not interrupted if it has set *is_known, as after a broadcast machine check. */
_Noreturn void cores_report_failure(const bool *is_known);

#endif

/* Time: a monotonic clock from the processor's counter, one deadline interrupt, and the real-time clock.
 *
 * The counter is measured against the programmable interval timer (PIT, channel 0), so the clock needs nothing of the firmware; or, where a machine has
 * none that counts, against ACPI's timer. Without both, its rate is the one in CPUID. */
#ifndef EIDOLON_DRIVERS_TIMER_H
#define EIDOLON_DRIVERS_TIMER_H

#include <stdint.h>

/* Measure the counter (about 40 ms), prepare the interrupt. After apic_start; once. `acpi_port`: ACPI's timer, 0: there is none. */
void timer_start(uint16_t acpi_port);

/* Where the counter's rate comes from. */
enum timer_reference { TIMER_BY_PIT, TIMER_BY_ACPI, TIMER_BY_CPUID };
enum timer_reference timer_reference(void);

/* Monotonic nanoseconds since timer_start; 0 before. Callable from a trap. Restarts the node if
 * this core's counter is over 20 ms behind an earlier reading of any core. */
uint64_t timer_now_ns(void);
/* From now on any core may call timer_now_ns, which is monotonic across all of them. */
void timer_share(void);

/* Nanoseconds since 1970 UTC, in whole seconds, as the real-time clock shows now; 0: it shows no valid time. Some 30 accesses of ports; while the clock
 * counts on (0.25 to 2 ms in a second) it waits. */
uint64_t timer_wall_clock_ns(void);

/* Interrupt the processor at `deadline_ns` (of timer_now_ns) or soon after, at once if it has passed; or earlier: an earlier deadline that was asked for
 * before stays, and whoever is woken by it asks again. So the timer is written only when something is due sooner, as a write is dear under
 * emulation. UINT64_MAX asks for nothing. */
void timer_arm(uint64_t deadline_ns);

#endif

/* The ACPI power button and power-off (drivers/acpi.h). Without them, the machine must be switched
 * off by hand. */
#ifndef EIDOLON_DRIVERS_POWER_H
#define EIDOLON_DRIVERS_POWER_H

#include <stdbool.h>

#include "drivers/acpi.h"

/* Parse the tables. Returns the PM timer's port, or 0. Call before timer_start, which may need
 * it. */
uint16_t power_start(const uint8_t root[ACPI_ROOT_BYTES]);

/* Take over the power button from the firmware. After timer_start. */
void power_listen(void);

/* Whether the button was pressed since the last call. Polls at most once per POWER_LOOK_NS. */
bool power_button_pressed(void);

/* Power the machine off. Returns only on failure. */
void power_off(void);

/* Reset the machine by ACPI's reset register. Returns if there is none, or it has no effect.
 * Callable from a trap, and before there is a clock. */
void power_reset(void);

#endif

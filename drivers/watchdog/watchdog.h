/* The hardware watchdog, which resets a machine whose kernel hangs: ACPI WDAT, i6300ESB or Intel
 * TCO. Only bare-metal nodes start it. Without one, every call here does nothing.
 *
 * A board can suppress the reset in ways that no register shows. So a running watchdog is
 * unverified until it has fired. */
#ifndef EIDOLON_DRIVERS_WATCHDOG_H
#define EIDOLON_DRIVERS_WATCHDOG_H

#include <stdbool.h>

enum {
    WATCHDOG_TIMEOUT_S = 30, /* no wait that does not feed it exceeds 10 s */
    WATCHDOG_TEST_S = 4,
};

/* Start the first watchdog that works, and log the result. Once, after pci_start. */
void watchdog_start(void);

/* Call from the loop and from every bounded wait. It touches the device once a second at most. */
void watchdog_feed(void);

/* "wdat", "i6300esb" or "tco"; NULL: none runs. */
const char *watchdog_name(void);

/* Did the device report that it caused the last reset? Some firmware clears that flag. */
bool watchdog_has_fired(void);

/* For the self-check: ignore feeding, so that the machine resets in about WATCHDOG_TEST_S, or in
 * the device's shortest timeout. False returns to normal. */
void watchdog_starve(bool is_starved);

/* Before a reboot or power-off: some watchdogs would keep counting through a slow POST. */
void watchdog_stop(void);

#endif

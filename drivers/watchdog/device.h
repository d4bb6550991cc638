/* What watchdog.c needs from each kind of watchdog. */
#ifndef EIDOLON_DRIVERS_WATCHDOG_DEVICE_H
#define EIDOLON_DRIVERS_WATCHDOG_DEVICE_H

#include <stdbool.h>

struct watchdog_device {
    const char *name;
    /* Find it, then read and clear its flag for the last reset. False: absent or unusable. */
    bool (*probe)(bool *has_fired);
    /* Set the timeout and run, also if it runs already. False: the device refuses. */
    bool (*start)(unsigned timeout_s);
    void (*feed)(void);
    void (*stop)(void);
};

extern const struct watchdog_device watchdog_wdat, watchdog_i6300esb, watchdog_tco;

#endif

/* Which service manager this boot has, for the programs that install units. */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_MANAGER_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_MANAGER_H

#include <stdbool.h>
#include <unistd.h>

#include "objects/programs/systemctl/systemd/generator.h"
#include "objects/world/boot/limits.h"
#include "objects/world/services/places.h"

/* False for the built-in manager. Waits while systemd is starting, for at most BOOT_MANAGER_S in
 * all. If it does not listen by then, its own `systemctl` reports that. */
static inline bool manager_await_systemd(void)
{
    static unsigned waited_s;
    for (; access(SYSTEMD_SOCKET, F_OK) != 0; waited_s++) {
        const bool is_starting = access(GENERATOR_OF_UNITS_PATH, F_OK) == 0 && getpgid(1) >= 0;
        if (!is_starting || waited_s == BOOT_MANAGER_S)
            return is_starting;
        (void)sleep(1);
    }
    return true;
}

#endif

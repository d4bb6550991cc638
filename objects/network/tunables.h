/* The settings of /proc/sys/net that can be changed, with Linux's names and units (tcp(7), ip(7),
 * socket(7)). All network namespaces share them. */
#ifndef OBJECTS_NETWORK_TUNABLES_H
#define OBJECTS_NETWORK_TUNABLES_H

#include <stdbool.h>

/* Values are stored by these numbers: add new ones at the end. */
enum tunable {
    TUNABLE_SOMAXCONN,
    TUNABLE_RMEM_DEFAULT,
    TUNABLE_RMEM_MAX,
    TUNABLE_WMEM_DEFAULT,
    TUNABLE_WMEM_MAX,
    TUNABLE_LOCAL_PORT_FIRST,
    TUNABLE_LOCAL_PORT_LAST,
    TUNABLE_UNPRIVILEGED_PORT_START,
    TUNABLE_NONLOCAL_BIND,
    TUNABLE_KEEPALIVE_TIME,
    TUNABLE_KEEPALIVE_INTVL,
    TUNABLE_KEEPALIVE_PROBES,
    TUNABLE_SYN_RETRIES,
    TUNABLE_FIN_TIMEOUT,
    TUNABLE_MAX_SYN_BACKLOG,
    TUNABLE_MAX_TW_BUCKETS,
    TUNABLE_TW_REUSE,
    TUNABLE_CUBIC,
};

unsigned tunable_get(enum tunable tunable);
bool tunable_is_default(enum tunable tunable);
bool tunable_accepts(enum tunable tunable, long value);
/* `value` must pass tunable_accepts. */
void tunable_set(enum tunable tunable, unsigned value);

#endif

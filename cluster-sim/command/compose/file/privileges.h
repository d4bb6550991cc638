/* Capabilities, security options and resource limits. Each function reads one entry of a service's
 * key (keys.h). */
#ifndef EIDOLON_COMMAND_COMPOSE_FILE_PRIVILEGES_H
#define EIDOLON_COMMAND_COMPOSE_FILE_PRIVILEGES_H

#include "cluster-sim/command/compose/file/item.h"

/* Docker's: CHOWN, DAC_OVERRIDE, FOWNER, FSETID, KILL, SETGID, SETUID, SETPCAP, NET_BIND_SERVICE,
 * NET_RAW, SYS_CHROOT, MKNOD, AUDIT_WRITE and SETFCAP. */
#define PRIVILEGES_DEFAULT_CAPABILITIES 0xa80425fbLL

/* Ends a sentence about a setting. */
#define PRIVILEGES_UNENFORCED \
    "is a restriction that a world cannot enforce; remove it to run without that protection"

/* `cap_drop` must be read before `cap_add`. */
void privileges_parse_cap_drop(const struct item *item, json_t *service);
void privileges_parse_cap_add(const struct item *item, json_t *service);
void privileges_parse_security_opt(const struct item *item, json_t *service);
/* For `sysctls` and `driver_opts`, which are otherwise ignored: refuses entries that restrict. */
void privileges_check_settings(const struct item *item, json_t *unused);
void privileges_parse_ulimit(const struct item *item, json_t *service);

#endif

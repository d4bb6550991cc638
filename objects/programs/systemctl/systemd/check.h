/* Restrictions under systemd, which would skip those that need BPF. The generator makes each
 * service and socket run these two as root, in its control group. Both return an exit code. */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_SYSTEMD_CHECK_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_SYSTEMD_CHECK_H

#include "objects/programs/systemctl/unit.h"

/* The arguments of SERVICES_INIT, which the unit's name follows. */
#define CHECK_FILTER "filter"
#define CHECK_START "check"

/* Applies the address lists of the unit and of its slices. */
int systemd_check_filter(const char *name);
/* Likewise, and fails if the unit must not start. */
int systemd_check_start(const char *name);

/* Why it must not start, or NULL. */
const char *systemd_check_refusal(const struct unit *unit);

#endif

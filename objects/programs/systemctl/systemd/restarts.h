/* Keeps SERVICES_STATE/UNIT.restarts for each service that systemd has restarted, from which the
 * world detects crash loops. The file begins like a state file of record.h. */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_SYSTEMD_RESTARTS_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_SYSTEMD_RESTARTS_H

#include <stddef.h>

/* Parses the next chunk of systemd's D-Bus signals, which may be split anywhere. Each state of
 * a unit is also passed to systemd/ignored.h. */
void systemd_restarts_take(const char *bytes, size_t count);

#endif

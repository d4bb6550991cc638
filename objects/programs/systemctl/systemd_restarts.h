/* Keeps SERVICES_STATE/UNIT.restarts for each service that systemd has restarted, from which the
 * world finds crash loops. The file begins as a keeper's record does (record.h). */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_SYSTEMD_RESTARTS_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_SYSTEMD_RESTARTS_H

#include <stddef.h>

/* The next bytes of systemd's D-Bus signals, cut anywhere. */
void systemd_restarts_take(const char *bytes, size_t count);

#endif

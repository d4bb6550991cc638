/* The resource limits and CPU scheduling of a unit's processes (systemd.exec(5)). */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_RESOURCES_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_RESOURCES_H

#include <stdbool.h>

struct unit;

/* Whether `value` is valid for a Limit...= of that kind, or for CPUSchedulingPriority=. */
bool resources_is_count_limit(const char *value);
bool resources_is_size_limit(const char *value);
bool resources_is_time_limit(const char *value);
bool resources_is_priority(const char *value);

/* Both act on the calling process and skip invalid values, which unit_warnings reports.
 * A limit that cannot be raised becomes the nearest possible one, as in systemd. */
void resources_set_limits(const struct unit *unit);
/* False: the policy was refused, and errno says why. */
bool resources_set_scheduling(const struct unit *unit);

#endif

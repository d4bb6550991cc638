/* The processes of a service: all descendants of its supervisor, which adopts orphans. A nested
 * supervisor and its descendants are excluded. */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_FAMILY_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_FAMILY_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

/* Lists the live ones, parents first. Valid until the next call. */
const pid_t *family_of(pid_t supervisor, size_t *count);
bool family_has(pid_t supervisor, pid_t process);
/* Signals all, and returns their count; signal 0 only counts. */
size_t family_signal(pid_t supervisor, int number);

#endif

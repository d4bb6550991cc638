/* The processes of a service: all below its keeper, which adopts those that are left alone. Another
 * keeper that one of them has started is none of them, nor is what stands below that. */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_FAMILY_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_FAMILY_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

/* Those that have not ended, parents before their children. Good until the next call. */
const pid_t *family_of(pid_t keeper, size_t *count);
bool family_has(pid_t keeper, pid_t process);
/* Returns how many there are; signal 0 only counts. */
size_t family_signal(pid_t keeper, int number);

#endif

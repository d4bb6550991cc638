/* `journalctl -f` */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_FOLLOW_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_FOLLOW_H

#include "objects/programs/common/pool.h"

/* Prints the last `lines` of each log, then new ones until nobody reads them. `units` has names or
 * patterns; none: all. Lines begin with their log's name, unless one is named.
 * Returns the exit code. */
int follow_logs(const struct list *units, size_t lines);

#endif

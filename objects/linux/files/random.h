/* getrandom(2), and the warning that a world is owed whose /dev/urandom has been broken.
 *
 * Before release 0.3.0, a read of /dev/random or /dev/urandom left its buffer unchanged. A world
 * that has run such code may hold predictable secrets, and `upgrade` warns its owner once. The
 * world remembers that, so the warning follows it into backups and restore points. */
#ifndef OBJECTS_LINUX_FILES_RANDOM_H
#define OBJECTS_LINUX_FILES_RANDOM_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

int64_t linux_getrandom(uint64_t to, size_t bytes, unsigned flags);

/* True if the world was created by such a release, and its owner has not been warned. */
bool random_warning_is_due(void);

/* The world is new, or its owner has been warned. */
void random_clear_warning(void);

#endif

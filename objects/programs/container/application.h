/* The subcommands that change the Compose application. One runs at a time. Each blocks signals
 * until it only waits, so neither an interrupt nor a lost client leaves a change half done. They
 * return the exit code, and can be repeated after a failure. */
#ifndef OBJECTS_PROGRAMS_CONTAINER_APPLICATION_H
#define OBJECTS_PROGRAMS_CONTAINER_APPLICATION_H

#include <stdint.h>

#include "objects/programs/common/pool.h"

/* Before `up` sends files: checks the world, and removes what an earlier one has left. */
int application_prepare(void);
/* Installs the incoming specs. Services in `words` stay even without an incoming spec.
 * `undo` is the restore point to remember until an update succeeds, or empty. */
int application_apply(int64_t timeout_s, const char *undo, const struct list *words);
/* Removes the containers of the `chosen` services, or all if that is empty. Their specs stay, and
 * so their images. `chosen` may also have options (control.h). */
int application_down(const struct list *chosen, bool with_volumes);

#endif

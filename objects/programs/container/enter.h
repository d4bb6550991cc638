/* Runs shells and health checks in a running container, like `docker exec`. */
#ifndef OBJECTS_PROGRAMS_CONTAINER_ENTER_H
#define OBJECTS_PROGRAMS_CONTAINER_ENTER_H

#include "objects/programs/container/spec.h"

/* `container exec`: runs `words`, or a shell if there are none, with the caller's input, output and
 * signals. `user`: as in launch.h. Returns the exit code. */
int enter_run(const struct spec *spec, const char *user, char *const *words);

/* Runs the health check once. Returns NULL, or how it failed, with its output. */
const char *enter_check(const struct spec *spec);
/* The verb `enter` (include/world/container_store.h). Returns as enter_run. */
int enter_with_options(const char *name, char *const *entries);

#endif

/* Starts and stops existing containers. `words` are those after the verb: services, and options
 * as KEY=VALUE (include/world/container_store.h). The verbs return their exit code. */
#ifndef OBJECTS_PROGRAMS_CONTAINER_CONTROL_H
#define OBJECTS_PROGRAMS_CONTAINER_CONTROL_H

#include "objects/programs/container/spec.h"

/* Locks the store, and blocks signals. An earlier verb, whose client has gone, finishes its changes
 * first, but stops waiting for services. */
void control_begin(void);
/* The value of an option. NULL: it is absent. */
const char *control_option(const struct list *words, const char *key);
/* The option `grace`, in seconds; or -1. */
int64_t control_grace(const struct list *words);
/* Whether `spec` depends on one of `names` with `restart: true`. */
bool control_restarts_with(const struct spec *spec, const struct list *names);
/* Stops `names` in the reverse order of the start; together as far as dependencies allow. */
void control_halt(const struct specs *installed, const struct list *names,
                  const struct list *words);
/* Starts those of `names` that do not run, and waits as `words` say. */
int control_roll_out(const struct list *names, int64_t timeout_s, const struct list *words);

int control_start(const struct list *words);
int control_stop(const struct list *words);
int control_restart(const struct list *words);
int control_kill(const struct list *words);
int control_attend(const struct list *words);

#endif

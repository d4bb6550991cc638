/* One-off containers, of `compose run`. `apply` creates one in runs/NAME, and the verb `once` runs
 * it. That process is its owner: it holds the lock `owner`, and cleans up however the supervisor
 * ends. It has no unit, so no failure of it shows in `status`, and no boot starts it. */
#ifndef OBJECTS_PROGRAMS_CONTAINER_ONE_OFF_H
#define OBJECTS_PROGRAMS_CONTAINER_ONE_OFF_H

#include "objects/programs/container/spec.h"

/* Installs the spec, but no container, of a service that has only been `run`. So its image stays,
 * and `down` knows its volumes. */
void one_off_take_service(void);
/* At the end of `apply`: removes it, unless it `is_ready`. */
void one_off_hand_over(const char *name, bool is_ready);

/* The verb `once`. Returns the exit code. */
int one_off_run(const char *name, const struct spec *options);

/* The caller holds the store's lock. These concern the one-off containers in `names`, and those
 * of `services`. A negative `grace_s` leaves each its own. */
void one_offs_stop(const struct list *names, const struct list *services, int64_t grace_s);
void one_offs_remove(const struct list *names, const struct list *services, int64_t grace_s);
/* Removes what a killed command or a reboot has left. */
void one_offs_collect(void);

#endif

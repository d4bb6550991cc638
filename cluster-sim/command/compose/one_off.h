/* The container of `compose run` in a plan: a copy of its service under another name, after all
 * others. The service itself gets no container and keeps the one that it has. Without such a
 * request, these functions only check the names. */
#ifndef EIDOLON_COMMAND_COMPOSE_ONE_OFF_H
#define EIDOLON_COMMAND_COMPOSE_ONE_OFF_H

#include "cluster-sim/command/compose/plan.h"

struct one_off {
    const char *service, *name;
    json_t *file; /* the service of compose/file/project.h, with the options applied */
    bool is_removed, is_named;
};

/* After choice_make: the service's image is needed. FAILED: a name is taken; reported. */
MUST_CHECK enum outcome one_off_choose(struct plan *plan);
/* After the images. */
void one_off_add(struct plan *plan);
/* After the mounts: its anonymous volumes lie in its own directory, and end with it. */
void one_off_place_volumes(struct plan *plan);

/* Adds to `chosen` the one-off containers of its services; or all, if `takes_all`. */
void one_offs_add_to(json_t *chosen, const json_t *world, bool takes_all);
/* Whether an entry of the report's `runs` has or may still take its address and ports. */
bool one_off_is_alive(const json_t *run);

#endif

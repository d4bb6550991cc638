/* Removes containers: `down`, `compose down` and `compose rm`. */
#ifndef EIDOLON_COMMAND_COMPOSE_DOWN_H
#define EIDOLON_COMMAND_COMPOSE_DOWN_H

#include <jansson.h>

#include "cluster-sim/command/base/arguments.h"
#include "cluster-sim/command/state/cluster.h"

/* Removes the `chosen` services, at least one, from the cluster and from its report `world`.
 * `deletes`: also their volumes. `options`: words for the runtime, or NULL. The caller has
 * runtime_lock. Failures are reported. */
MUST_CHECK enum outcome down_run(struct cluster *cluster, json_t *world, json_t *chosen,
                                 bool deletes, json_t *options);

extern const struct command_option down_volumes_option;

#endif

/* The new cluster of `eidolon migrate`. It has the world, the sizes and the ssh keys of the local
 * one, but its own id and encryption key, and no roster. */
#ifndef EIDOLON_COMMAND_FLEET_MIGRATE_COPY_H
#define EIDOLON_COMMAND_FLEET_MIGRATE_COPY_H

#include "cluster-sim/command/nodes/create.h"

/* Create it in MIGRATION_NEW, with the `hosts` and `accel` of *place. `cluster` must stay stopped.
 * FAILED, reported: also if a page or a committed change might be missing; nothing is left. */
MUST_CHECK enum outcome migrate_copy(const struct cluster *cluster,
                                     const struct create_options *place);

#endif

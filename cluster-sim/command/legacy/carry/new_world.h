/* Creates a migration's target cluster, with the small system, in MIGRATION_NEW (state/swap.h). All
 * functions work in the directory of `cluster`, and leave no process. FAILED: reported. */
#ifndef EIDOLON_COMMAND_CARRY_NEW_WORLD_H
#define EIDOLON_COMMAND_CARRY_NEW_WORLD_H

#include "cluster-sim/command/nodes/create.h"
#include "cluster-sim/command/state/defaults.h"

/* Prepare the root file system and this cluster's settings for it. Call it once. */
MUST_CHECK enum outcome new_world_prepare(const struct cluster *cluster, enum profile profile,
                                          struct create_options *system);

/* Create an isolated one-node cluster, to find out which objects cannot migrate. */
MUST_CHECK enum outcome new_world_make_trial(const struct cluster *cluster,
                                             const struct create_options *system,
                                             unsigned world_mib);

/* Create the cluster that will replace `cluster`, as migration_make_new does. */
MUST_CHECK enum outcome new_world_make(const struct cluster *cluster,
                                       const struct create_options *system, unsigned world_mib);

#endif

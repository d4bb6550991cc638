/* The worlds with the small system that a renewal makes, in the folder MIGRATION_NEW
 * (migration_cluster.h). All functions work in the folder of `cluster`, and start nothing that
 * stays. FAILED: said. */
#ifndef EIDOLON_COMMAND_CARRY_NEW_WORLD_H
#define EIDOLON_COMMAND_CARRY_NEW_WORLD_H

#include "cluster-sim/command/nodes/create.h"
#include "cluster-sim/command/state/defaults.h"

/* Gather the files of the system, and what a world of this cluster is told with them. Once. */
MUST_CHECK enum outcome new_world_prepare(const struct cluster *cluster, enum profile profile,
                                          struct create_options *system);

/* A cluster of one node that reaches nothing outside, to find out what cannot come. */
MUST_CHECK enum outcome new_world_make_trial(const struct cluster *cluster,
                                             const struct create_options *system,
                                             unsigned world_mib);

/* The cluster that is to take the place of `cluster`, as by migration_make_new. */
MUST_CHECK enum outcome new_world_make(const struct cluster *cluster,
                                       const struct create_options *system, unsigned world_mib);

#endif

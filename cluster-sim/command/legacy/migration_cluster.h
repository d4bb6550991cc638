/* The inner clusters of `eidolon world renew` (inner_cluster.h). All functions work in DIR.
 *
 *   `DIR/renewal-old`  an isolated copy of the old world, in which programs are ended and objects
 *                      exported, so that the original stays unchanged
 *   `DIR/renewal-new`  the new world, with the identity and the keys of the old one
 *   `DIR/old-world`    the old world once it is replaced (swap.h): stopped, and isolated so that
 *                      the two never answer for the same world
 *
 * Clusters on hosts have two more directories (migration_hosts.h). */
#ifndef EIDOLON_COMMAND_LEGACY_MIGRATION_CLUSTER_H
#define EIDOLON_COMMAND_LEGACY_MIGRATION_CLUSTER_H

#include "cluster-sim/command/state/cluster.h"

struct create_heritage;

/* Copy to a new file, preserving holes. Returns 0 or an errno value. */
MUST_CHECK int migration_copy_file(const char *from_path, const char *to_path);

/* Copy the stopped cluster to MIGRATION_OLD. FAILED: reported. */
MUST_CHECK enum outcome migration_copy_old(const struct cluster *cluster);

/* Create MIGRATION_NEW for a world of `world_mib`, with larger nodes and disks if it needs them.
 * `heritage->disks` writes the world. USAGE, reported: invalid size. */
MUST_CHECK enum outcome migration_make_new(const struct cluster *cluster, unsigned world_mib,
                                           const struct create_heritage *heritage);

#endif

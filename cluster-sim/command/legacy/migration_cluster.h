/* The clusters that `eidolon world renew` works with (inner_cluster.h). All functions work in DIR.
 *
 *   DIR/renewal-old    an isolated copy of the old world: its programs are ended and its objects
 *                      read there, so that the old world itself stays as it is
 *   DIR/renewal-new    the new world, with the identity and the keys of the old one
 *   DIR/old-world      the old world, stopped, once the new one has replaced it (swap.h); it is
 *                      isolated, too, as two worlds would otherwise answer for one
 *
 * Clusters on hosts have two more directories (migration_hosts.h). */
#ifndef EIDOLON_COMMAND_LEGACY_MIGRATION_CLUSTER_H
#define EIDOLON_COMMAND_LEGACY_MIGRATION_CLUSTER_H

#include "cluster-sim/command/state/cluster.h"

struct create_heritage;

/* A new file with the same bytes and holes. Returns 0 or an errno value. */
MUST_CHECK int migration_copy_file(const char *from_path, const char *to_path);

/* Make MIGRATION_OLD of the cluster, none of whose nodes runs. FAILED: said. */
MUST_CHECK enum outcome migration_copy_old(const struct cluster *cluster);

/* Make MIGRATION_NEW: a world of `world_mib`. Nodes and disks are
 * larger than those of the old one where that needs it. USAGE: no world can have that size; said.
 * `heritage`: its `disks` puts a world on them. */
MUST_CHECK enum outcome migration_make_new(const struct cluster *cluster, unsigned world_mib,
                                           const struct create_heritage *heritage);

#endif

/* Temporary clusters in subdirectories of another cluster's directory: for the first boot of a
 * world, for reading a restore point, and for a migration. Each is a cluster like any other, and
 * child processes of this command operate it. All functions work in the outer directory. */
#ifndef EIDOLON_COMMAND_ROOTFS_INNER_CLUSTER_H
#define EIDOLON_COMMAND_ROOTFS_INNER_CLUSTER_H

#include <stdbool.h>

#include "cluster-sim/command/state/cluster.h"

#define COPY_DIRECTORY "moment-copy"    /* a restore point that is being read */
#define MIGRATION_OLD "renewal-old"     /* a copy of the world that is being migrated */
#define MIGRATION_HERE "renewal-here"   /* the same world, fetched from its hosts */
#define INNER_CLUSTER_LOG "renewal.log" /* the output of the last child process */

/* Run this command with a VERB and one of these clusters. FAILED: said, with its last words. */
MUST_CHECK enum outcome inner_cluster_run(const struct cluster *cluster, const char *verb,
                                          const char *directory);

/* Remove one of them, with its processes. FAILED: said. */
MUST_CHECK enum outcome inner_cluster_remove(const struct cluster *cluster, const char *directory);

/* Remove what an interrupted renewal left, with its processes; `kept`: the old world, too, and a
 * copy of a moment. FAILED: a renewal is under way; said. */
MUST_CHECK enum outcome inner_cluster_tidy(const struct cluster *cluster, bool kept);

#endif

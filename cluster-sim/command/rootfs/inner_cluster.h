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

/* Run `eidolon VERB` on an inner cluster. FAILED: reported, with its last line of output. */
MUST_CHECK enum outcome inner_cluster_run(const struct cluster *cluster, const char *verb,
                                          const char *directory);

/* Remove one of them, with its processes. FAILED: reported. */
MUST_CHECK enum outcome inner_cluster_remove(const struct cluster *cluster, const char *directory);

/* Remove the clusters and processes of an interrupted migration; with `kept`, also the saved old
 * world and the copy of a restore point. FAILED, reported: a migration is in progress. */
MUST_CHECK enum outcome inner_cluster_tidy(const struct cluster *cluster, bool kept);

#endif

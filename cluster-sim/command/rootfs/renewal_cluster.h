/* The clusters that `eidolon world renew` works with, as folders in the folder of the one whose world
 * it is. Each is a cluster like any other.
 *
 *   DIR/renewal-old    a copy of the old world, which reaches nothing outside: its programs are ended
 *                      and its objects read there, so that the old world itself stays as it is
 *   DIR/renewal-new    the new world, with the identity and the keys of the old one, until it has all
 *   DIR/old-world      the old world as it was, stopped, once the new one has taken its place; it
 *                      reaches nothing outside either, as two would speak for one
 *
 * Clusters on hosts have two folders more (renewal_hosts.h).
 *
 * The new world takes its place in one step: DIR/renewal.switch is written, and whoever finds it
 * finishes what it names. All functions work in the folder DIR. */
#ifndef EIDOLON_COMMAND_RENEWAL_CLUSTER_H
#define EIDOLON_COMMAND_RENEWAL_CLUSTER_H

#include "cluster-sim/command/state/cluster.h"

struct create_heritage;

#define RENEWAL_OLD "renewal-old"
#define RENEWAL_NEW "renewal-new"
#define RENEWAL_KEPT "old-world"
#define RENEWAL_AWAY "newer-world" /* for a moment: what is to be RENEWAL_KEPT */
#define RENEWAL_HERE "renewal-here"
#define RENEWAL_NEXT "renewal-next"
#define RENEWAL_SWITCH "renewal.switch"
#define RENEWAL_LOG "renewal.log" /* what the commands said that worked on them */

/* A new file with the same bytes and holes. Returns 0 or an errno value. */
MUST_CHECK int renewal_copy_file(const char *from_path, const char *to_path);

/* Make RENEWAL_OLD of the cluster, none of whose nodes runs. FAILED: said. */
MUST_CHECK enum outcome renewal_copy_old(const struct cluster *cluster);

/* Make RENEWAL_NEW: a world of `world_mib`. Nodes and disks are
 * larger than those of the old one where that needs it. USAGE: no world can have that size; said.
 * `heritage`: its `disks` puts a world on them. */
MUST_CHECK enum outcome renewal_make_new(const struct cluster *cluster, unsigned world_mib,
                                         const struct create_heritage *heritage);

/* Run this command with a VERB and one of these clusters. FAILED: said, with its last words. */
MUST_CHECK enum outcome renewal_run(const struct cluster *cluster, const char *verb,
                                    const char *folder);

/* The same with `start`, for one that has first to read a world as large as that of `cluster`. */
MUST_CHECK enum outcome renewal_start_full(const struct cluster *cluster, const char *folder);

/* Remove one of them, with its processes. FAILED: said. */
MUST_CHECK enum outcome renewal_remove(const struct cluster *cluster, const char *folder);

/* Let the new world take the place of the old one. Neither runs. FAILED: said; nothing is lost, and
 * whatever command comes next goes on with it. */
MUST_CHECK enum outcome renewal_switch(const struct cluster *cluster);

/* The other way round: the kept world comes back, and the newer one is kept. */
MUST_CHECK enum outcome renewal_switch_back(const struct cluster *cluster);

/* The same for a cluster on hosts, for which RENEWAL_NEXT has all (renewal_hosts.h). */
MUST_CHECK enum outcome renewal_switch_hosts(const struct cluster *cluster);

/* The same without anything that is kept, for a cluster that has lost its majority (recover.h). */
MUST_CHECK enum outcome renewal_switch_recovered(const struct cluster *cluster);

/* The same for who finds RENEWAL_SWITCH. Returns 0 or an errno value. */
MUST_CHECK int renewal_finish_switch(void);

/* Remove what an interrupted renewal left, with its processes; `kept`: the old world, too, and a
 * copy of a moment. FAILED: a renewal is under way; said. */
MUST_CHECK enum outcome renewal_tidy(const struct cluster *cluster, bool kept);

/* Be the only renewal until the descriptor is closed. */
MUST_CHECK enum outcome renewal_lock(const struct cluster *cluster, int *descriptor);

#endif

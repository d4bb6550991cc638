/* Replaces the files of a cluster's directory in one step, for `world renew` and `recover`.
 *
 * The new files are prepared in a subdirectory, whose name is then written to DIR/renewal.switch.
 * Any command that finds that journal completes the swap before it reads the directory. The names
 * below are a stored format. All functions work in DIR. */
#ifndef EIDOLON_COMMAND_STATE_SWAP_H
#define EIDOLON_COMMAND_STATE_SWAP_H

#include "cluster-sim/command/state/cluster.h"

#define MIGRATION_NEW "renewal-new"   /* a migrated world, until it is complete */
#define MIGRATION_KEPT "old-world"    /* the world before the migration, stopped and isolated */
#define MIGRATION_AWAY "newer-world"  /* for a moment: what is to be MIGRATION_KEPT */
#define MIGRATION_NEXT "renewal-next" /* single files that replace those of DIR */
#define MIGRATION_SWITCH "renewal.switch"

/* Let the new world take the place of the old one. Neither runs. FAILED: said; nothing is lost, and
 * whatever command comes next goes on with it. */
MUST_CHECK enum outcome swap_to_new(const struct cluster *cluster);

/* The other way round: the kept world comes back, and the newer one is kept. */
MUST_CHECK enum outcome swap_back(const struct cluster *cluster);

/* The same for a cluster on hosts, for which MIGRATION_NEXT has all (migration_hosts.h). */
MUST_CHECK enum outcome swap_on_hosts(const struct cluster *cluster);

/* The same without anything that is kept, for a cluster that has lost its majority (recover.h). */
MUST_CHECK enum outcome swap_recovered(const struct cluster *cluster);

/* The same for who finds MIGRATION_SWITCH. Returns 0 or an errno value. */
MUST_CHECK int swap_finish(void);

/* Has a swap begun and not ended? Then no node may start, and no prepared file may be deleted. */
bool swap_is_pending(void);

/* Be the only renewal until the descriptor is closed. */
MUST_CHECK enum outcome swap_lock(const struct cluster *cluster, int *descriptor);

#endif

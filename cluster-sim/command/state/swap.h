/* Replaces the files of a cluster's directory in one step, as `recover` and `migrate` need.
 *
 * The new files are prepared in a subdirectory, whose name is then written to DIR/renewal.switch.
 * Any command that finds that journal completes the swap before it reads the directory. The names
 * below are a stored format. All functions work in DIR. */
#ifndef EIDOLON_COMMAND_STATE_SWAP_H
#define EIDOLON_COMMAND_STATE_SWAP_H

#include "cluster-sim/command/state/cluster.h"

#define MIGRATION_NEW "renewal-new"   /* a migrated world, until it is complete */
#define MIGRATION_KEPT "old-world"    /* the world before the migration, stopped and isolated */
#define MIGRATION_AWAY "newer-world"  /* temporary name of the next MIGRATION_KEPT */
#define MIGRATION_NEXT "renewal-next" /* single files that replace those of DIR */
#define MIGRATION_LOCAL "before-migration" /* the local cluster that `migrate` has replaced */
#define MIGRATION_SWITCH "renewal.switch"

/* Replace the old world with the new one; both are stopped. FAILED: reported; nothing is lost, and
 * the next command resumes the swap. */
MUST_CHECK enum outcome swap_to_new(const struct cluster *cluster);

/* Roll back: restore the kept world, and keep the newer one. */
MUST_CHECK enum outcome swap_back(const struct cluster *cluster);

/* Swap in the files of MIGRATION_NEXT, for a cluster on hosts (migration_hosts.h). */
MUST_CHECK enum outcome swap_on_hosts(const struct cluster *cluster);

/* The same, keeping no old files, for a cluster that has lost its quorum (recover.h). */
MUST_CHECK enum outcome swap_recovered(const struct cluster *cluster);

/* Replace a stopped local cluster with that of MIGRATION_NEW. The old one becomes MIGRATION_LOCAL,
 * with its file `cluster` renamed to BARRED_FILE, so that no release starts it. */
MUST_CHECK enum outcome swap_to_hosts(const struct cluster *cluster);

/* Complete the swap that MIGRATION_SWITCH records. Returns 0 or an errno value. */
MUST_CHECK int swap_finish(void);

/* Has a swap begun and not ended? Then no node may start, and no prepared file may be deleted. */
bool swap_is_pending(void);

/* Lock out other migrations until the descriptor is closed. */
MUST_CHECK enum outcome swap_lock(const struct cluster *cluster, int *descriptor);

#endif

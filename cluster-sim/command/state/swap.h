/* Replaces the files of a cluster's directory in one step, as `recover` and `migrate` need.
 *
 * The new files are prepared in a subdirectory, whose name is then written to DIR/renewal.switch.
 * Any command that finds that journal completes the swap before it reads the directory. The names
 * below are a stored format. All functions work in DIR. */
#ifndef EIDOLON_COMMAND_STATE_SWAP_H
#define EIDOLON_COMMAND_STATE_SWAP_H

#include "cluster-sim/command/compat/migration.h"
#include "cluster-sim/command/state/cluster.h"

#define MIGRATION_NEW "renewal-new"        /* a migrated world, until it is complete */
#define MIGRATION_NEXT "renewal-next"      /* single files that replace those of DIR */
#define MIGRATION_LOCAL "before-migration" /* the local cluster that `migrate` has replaced */
#define MIGRATION_SWITCH "renewal.switch"

/* Swap in the files of MIGRATION_NEXT, for a cluster that has lost its quorum (recover.h). FAILED:
 * reported; nothing is lost, and the next command resumes the swap. */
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

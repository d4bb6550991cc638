/* `restore --from` and `--take-over`: the new site's part. far/old_site.h is the other.
 *
 * 1. A trial restores and verifies the far copy. Nothing else has changed if that fails.
 * 2. A marker at the far end names the world's lineage. The old site suspends its world, sends the
 *    last state, and then a receipt.
 * 3. Without a receipt the marker is withdrawn, until the user has agreed to go on.
 * 4. The newest state is restored. The marker stays, for an old site that returns. */
#ifndef EIDOLON_COMMAND_BACKUP_TAKE_OVER_H
#define EIDOLON_COMMAND_BACKUP_TAKE_OVER_H

#include "cluster-sim/command/base/outcome.h"
#include "cluster-sim/command/history/restore_options.h"

struct take_over_options {
    const char *remote;
    bool takes_over; /* false: only steps that change nothing at the far end */
    bool is_agreed;  /* --yes */
    unsigned wait_s; /* for the receipt */
};

/* As restore_cluster, after the far end was copied into the repository `restore->file`. */
MUST_CHECK enum outcome take_over_restore(const struct restore_options *restore,
                                          const struct take_over_options *options);

#endif

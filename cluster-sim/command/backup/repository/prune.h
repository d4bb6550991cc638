/* Deletes the backups that are `is_unwanted` (catalog.h), and frees space by mark and sweep.
 *
 * Roots go first, then their segments and whole packs; then packs are rewritten one at a time. So it
 * needs free space for one pack at most, and the next prune completes an interrupted one. */
#ifndef EIDOLON_COMMAND_REPOSITORY_PRUNE_H
#define EIDOLON_COMMAND_REPOSITORY_PRUNE_H

#include "cluster-sim/command/backup/repository/repository.h"

enum { PRUNE_UNUSED_PERCENT = 10 };

struct prune_options {
    unsigned unused_percent_max; /* of a pack that is not rewritten */
    bool is_dry_run;             /* else the repository is open for REPOSITORY_PRUNE */
    bool is_by_name;             /* the user chose the backup, not a policy */
};

/* If a backup that stays is damaged, no pack is touched, as it is unknown
 * what that one needs. Then a policy deletes nothing (FAILED), but a named backup goes (DEGRADED).
 * DEGRADED also: a pack proved damaged when it was to be rewritten. */
MUST_CHECK enum outcome prune_repository(struct repository *repository,
                                         const struct prune_options *options,
                                         uint64_t *freed_bytes);

#endif

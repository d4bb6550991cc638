/* Checks backups, and marks the blobs that they need as `used` (packs.h). Prints only progress;
 * packs_report names the faults. Use one of the two depths on an open repository, not both. */
#ifndef EIDOLON_COMMAND_REPOSITORY_CHECK_H
#define EIDOLON_COMMAND_REPOSITORY_CHECK_H

#include "cluster-sim/command/backup/repository/catalog.h"

enum check_depth {
    CHECK_TREE,  /* read its nodes, and its pages only in packs with known damage */
    CHECK_PAGES, /* read everything */
};

/* Sets `is_damaged`. Pages that an earlier call has found good are not read again. */
void check_backup(struct repository *repository, struct catalog_entry *entry,
                  enum check_depth depth);

/* After CHECK_PAGES: verify all other blobs, and take the flag from each pack that is intact. */
void check_rest(struct repository *repository);

#endif

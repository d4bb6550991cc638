/* Copies a far end into a local repository, for `restore --from`. */
#ifndef EIDOLON_COMMAND_BACKUP_FAR_FETCH_H
#define EIDOLON_COMMAND_BACKUP_FAR_FETCH_H

#include <stdbool.h>

#include "cluster-sim/command/base/outcome.h"

/* Add what `repository` lacks, which may be everything, and delete nothing. Needs rclone_open with
 * the same two. If it is interrupted, the next call continues. */
MUST_CHECK enum outcome far_fetch(const char *remote, const char *repository);

/* Wait briefly for a file whose upload may be under way, and copy it again. False: these calls
 * have had their ten seconds. */
bool far_fetch_again(const char *name);

#endif

/* `eidolon backup` and `eidolon restore`: save a world in one file (backup_content.h) or in a
 * repository (incremental.h), and create a cluster that resumes from it. */
#ifndef EIDOLON_COMMAND_BACKUP_H
#define EIDOLON_COMMAND_BACKUP_H

#include <stdbool.h>

#include "cluster-sim/command/base/arguments.h"
#include "cluster-sim/command/history/past.h"
#include "cluster-sim/command/history/restore_options.h"
#include "cluster-sim/command/state/cluster.h"

/* Atomically create a cluster that resumes from the backup, with a node for each host, or else as
 * many as the original had. For `directory_only` see restore_directory.h. */
MUST_CHECK enum outcome restore_cluster(const struct restore_options *options);

extern const struct command_option passphrase_file_option, new_repository_option;

#endif

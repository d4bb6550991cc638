/* The folder of a cluster that runs on its hosts, from a backup of that cluster: for who has lost
 * it.
 *
 * * It is what the folder was when the backup was made, with the same keys and identities, so that
 * the hosts' agents obey it. No node is touched, and none gets a first disk from it
 * (NO-AMNESIA). */
#ifndef EIDOLON_COMMAND_VERBS_BACKUP_RESTORE_DIRECTORY_H
#define EIDOLON_COMMAND_VERBS_BACKUP_RESTORE_DIRECTORY_H

#include "cluster-sim/command/base/outcome.h"
#include "cluster-sim/command/disks/backup_content.h"

/* Make `directory`, all or nothing. `file` is the backup's name, for messages. FAILED: it has no
 * folder, or that cannot be made; said. */
MUST_CHECK enum outcome restore_directory(const char *file, const char *directory,
                                          const struct backup_content *content);

#endif

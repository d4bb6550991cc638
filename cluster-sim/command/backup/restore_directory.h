/* Rebuilds the lost directory of a cluster that still runs on its hosts, from a backup.
 *
 * It gets the keys and identities that it had at the backup, so the hosts' agents accept it. No
 * node is changed, and none gets an initial disk from it (NO-AMNESIA). */
#ifndef EIDOLON_COMMAND_BACKUP_RESTORE_DIRECTORY_H
#define EIDOLON_COMMAND_BACKUP_RESTORE_DIRECTORY_H

#include "cluster-sim/command/base/outcome.h"
#include "cluster-sim/command/disks/backup_content.h"

/* Create `directory` atomically. `file` is the backup's name, for messages. FAILED, reported: the
 * backup includes no directory, or it cannot be created. DEGRADED, reported: it exists, but none of
 * its hosts answers. `host`, unless NULL, is asked for the roster in place of the backup's hosts. */
MUST_CHECK enum outcome restore_directory(const char *file, const char *directory, const char *host,
                                          const struct backup_content *content,
                                          bool is_from_repository);

#endif

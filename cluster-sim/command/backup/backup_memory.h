/* Random access to the memory of the world in a backup.
 *
 * A repository is read where it is, and a page that it cannot give counts as lost. A file is one
 * stream, so all of it is first verified and copied into an unnamed temporary file, under a key
 * that only this process has. Failures are reported. */
#ifndef EIDOLON_COMMAND_BACKUP_BACKUP_MEMORY_H
#define EIDOLON_COMMAND_BACKUP_BACKUP_MEMORY_H

#include "cluster-sim/command/backup/backup_input.h"
#include "cluster-sim/command/disks/stored_tree.h"

/* `input` is borrowed, open and unread. Call backup_memory_close, also after a failure. */
MUST_CHECK enum outcome backup_memory_open(struct backup_input *input,
                                           struct stored_memory *memory);
void backup_memory_close(struct stored_memory *memory);

#endif

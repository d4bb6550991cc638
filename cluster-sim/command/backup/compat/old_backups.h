/* What differs in the backups and repositories of earlier releases. The formats are the same. */
#ifndef EIDOLON_COMMAND_BACKUP_COMPAT_OLD_BACKUPS_H
#define EIDOLON_COMMAND_BACKUP_COMPAT_OLD_BACKUPS_H

#include "cluster-sim/command/disks/encrypted_file.h"

/* A repository's one key file, up to release 0.14.1. */
#define OLD_BACKUPS_KEY_FILE "key"

/* As encrypted_reader_open, for a descriptor at the start of its file. Also opens a backup of
 * release 0.2, which took a file's byte order mark for a part of the passphrase. */
MUST_CHECK enum status old_backups_open(struct encrypted_reader **out, int descriptor,
                                        const struct encrypted_header *header,
                                        const char *passphrase);

#endif

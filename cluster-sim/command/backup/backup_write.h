/* Writes the content of a backup (backup_content.h). Works in the cluster's directory. */
#ifndef EIDOLON_COMMAND_BACKUP_WRITE_H
#define EIDOLON_COMMAND_BACKUP_WRITE_H

#include "cluster-sim/command/backup/repository/catalog.h"
#include "cluster-sim/command/disks/encrypted_file.h"
#include "cluster-sim/command/nodes/world_source.h"
#include "cluster-sim/command/state/cluster.h"

enum {
    BACKUP_HEAD_BYTES_MAX = sizeof(struct backup_facts) + sizeof(struct world_record) +
                            2 * (size_t)BACKUP_KEY_BYTES_MAX,
};

/* All that precedes the list of pages; the caller wipes it. Settings and keys are read from the
 * directory as it is now, and the result is checked as `restore` does. `has_keys`: with the
 * administrator's key, and what `restore --folder-only` needs. FAILED: reported. */
MUST_CHECK enum outcome backup_head_build(const struct cluster *cluster,
                                          const struct world_source *source, bool has_keys,
                                          struct catalog_head *head);

/* If *error is 0, returns the status of world_source_next. Otherwise IO_ERROR: a write failed with
 * that errno value. */
MUST_CHECK enum status backup_content_write(const struct catalog_head *head,
                                            struct world_source *source,
                                            struct encrypted_writer *writer, int *error);

#endif

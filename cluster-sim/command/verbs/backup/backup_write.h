/* Writes the content of a backup (backup_content.h). Works in the cluster's directory. */
#ifndef EIDOLON_COMMAND_BACKUP_WRITE_H
#define EIDOLON_COMMAND_BACKUP_WRITE_H

#include "cluster-sim/command/disks/encrypted_file.h"
#include "cluster-sim/command/nodes/world_source.h"
#include "cluster-sim/command/state/cluster.h"

/* If *error is 0, returns the status of world_source_next. Otherwise IO_ERROR: a write failed with
 * that errno value. */
MUST_CHECK enum status backup_content_write(const struct cluster *cluster,
                                            struct world_source *source,
                                            struct encrypted_writer *writer, int *error);

#endif

/* Writes what stands in a backup (backup_content.h). Works in the cluster's folder. */
#ifndef EIDOLON_COMMAND_BACKUP_WRITE_H
#define EIDOLON_COMMAND_BACKUP_WRITE_H

#include "cluster-sim/command/disks/encrypted_file.h"
#include "cluster-sim/command/nodes/world_source.h"
#include "cluster-sim/command/state/cluster.h"

/* *error 0: the status is what world_source_next says. Otherwise IO_ERROR: the file cannot be written,
 * for that errno value. */
MUST_CHECK enum status backup_content_write(const struct cluster *cluster,
                                            struct world_source *source,
                                            struct encrypted_writer *writer, int *error);

#endif

/* The backups of a stream of segments. Each is taken by a child process, while the stream goes on.
 * Failures are reported. */
#ifndef EIDOLON_COMMAND_FOLLOW_BASE_H
#define EIDOLON_COMMAND_FOLLOW_BASE_H

#include "cluster-sim/command/backup/incremental.h"

/* Take a backup of a committed state from `epoch` on, without the administrator's key, and print its
 * ID. The repository is open and unlocked, and `backup->link` is set. */
MUST_CHECK enum outcome follow_base_take(struct cluster *cluster, struct incremental *backup,
                                         uint64_t epoch);

/* After that: delete this cluster's earlier ones that the last `keep_s` seconds do not need.
 * Does nothing while another command uses the repository. */
MUST_CHECK enum outcome follow_base_prune(struct incremental *backup, uint64_t keep_s);

#endif

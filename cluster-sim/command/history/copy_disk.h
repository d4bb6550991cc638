/* The disk of the temporary node that reads a restore point (copy.h): an overlay on the disk that has
 * it, with superblocks that name the restore point as the checkpoint. No page is copied. */
#ifndef EIDOLON_COMMAND_HISTORY_COPY_DISK_H
#define EIDOLON_COMMAND_HISTORY_COPY_DISK_H

#include <sys/types.h>

#include "cluster-sim/command/nodes/world_source.h"

/* Call it in the directory of a new cluster of one node, which has the id and the sealing key of the
 * source's. The child process *server serves the disk until it is killed or this process ends.
 * It is extended to `bytes_min` if it is smaller. Returns 0 or an errno value. */
MUST_CHECK int copy_disk_start(const struct world_source *source, uint64_t incarnation,
                               uint64_t bytes_min, pid_t *server);

#endif

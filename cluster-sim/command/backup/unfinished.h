/* Refuses to back up a world whose files or objects are only in a restore point, during a cold
 * reboot or `object upgrade`. Such a backup would displace a good one at the next prune. */
#ifndef EIDOLON_COMMAND_BACKUP_UNFINISHED_H
#define EIDOLON_COMMAND_BACKUP_UNFINISHED_H

#include "cluster-sim/command/nodes/world_source.h"

struct unfinished {
    const char *what; /* the operation, for a message */
    unsigned point;   /* has the data that the world lacks; 0: nothing is unfinished */
};

/* Look into the world of `source`. `point`: as in struct world_taker. Reports nothing, and fails as
 * world_source_read does. */
MUST_CHECK enum status unfinished_find(struct world_source *source, uint64_t point,
                                       struct unfinished *found);

/* By the leader, before the present is taken: a cold reboot may end before its disk is read.
 * FAILED: reported. */
MUST_CHECK enum outcome unfinished_check_cluster(const struct cluster *cluster);

/* By the disk, so also in a stopped cluster. `point`: as in struct world_taker. REFUSED: reported.
 * Otherwise as world_source_read. */
MUST_CHECK enum status unfinished_check_source(const struct cluster *cluster,
                                               struct world_source *source, uint64_t point);

#endif

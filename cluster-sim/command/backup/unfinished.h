/* Recognizes a world whose files or objects are only in a restore point, during a cold reboot or
 * `object upgrade`. A backup of it would displace a good one at the next prune. */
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

/* Ask before the present is taken: a cold reboot may end before its disk is read. */
struct unfinished unfinished_ask_leader(const struct cluster *cluster);

#endif

/* What a cluster begins with that goes on from one survivor (recover.h). */
#ifndef EIDOLON_COMMAND_RECOVER_NEXT_H
#define EIDOLON_COMMAND_RECOVER_NEXT_H

#include <stdbool.h>

#include "cluster-sim/command/nodes/world_source.h"
#include "cluster-sim/command/state/cluster.h"

struct recovery {
    struct world_source source; /* the survivor's world */
    struct world_survivors survivors;
    bool absent[COMMAND_NODES_MAX + 1]; /* [node]: its host does not answer */
};

/* Make MIGRATION_NEXT (migration_cluster.h): what takes the place of its like in the cluster's folder,
 * where we work. On hosts these are the bundles, too. FAILED: said. */
MUST_CHECK enum outcome recover_make_next(const struct cluster *cluster, struct recovery *recovery);

#endif

/* Builds the initial files of a cluster that is recovered from one survivor (recover.h). */
#ifndef EIDOLON_COMMAND_RECOVER_NEXT_H
#define EIDOLON_COMMAND_RECOVER_NEXT_H

#include <stdbool.h>

#include "cluster-sim/command/nodes/world_source.h"
#include "cluster-sim/command/state/cluster.h"
#include "replicate/roster/lineage.h"

struct recovery {
    struct world_source source; /* the survivor's world */
    struct world_survivors survivors;
    bool absent[COMMAND_NODES_MAX + 1]; /* [node]: its host does not answer */
    bool keeps_points;
    struct lineage_record notices; /* of earlier recoveries; zeros: there were none */
    /* Set by recover_make_next. */
    const struct cluster *cluster;
    int directory;       /* the cluster's, open */
    bool has_lost_point; /* a named or undo point is not on the new disk, or is damaged */
};

/* Create MIGRATION_NEXT (state/swap.h): replacements for the cluster's files in the working
 * directory, including the bundles for hosts. FAILED: reported. */
MUST_CHECK enum outcome recover_make_next(const struct cluster *cluster, struct recovery *recovery);

#endif

/* Whether a booting node gets further, so that `start` keeps waiting for it. */
#ifndef EIDOLON_COMMAND_CLUSTER_START_PROGRESS_H
#define EIDOLON_COMMAND_CLUSTER_START_PROGRESS_H

#include "cluster-sim/command/nodes/status/status.h"

/* The furthest that one node has got. Begins as zeros. */
struct start_progress {
    unsigned stage;
    uint64_t done; /* pages or entries of that stage */
};

/* True if the node is further than ever before: one that reboots in a loop makes no progress. */
bool start_progress_note(struct start_progress *furthest, const struct node_status *node);

#endif

/* The named restore point `cold-reboot.pending.N`, which exists until a cold reboot ends. It holds
 * the same old world as the undo point N, but does not expire. As it is on the nodes' disks, any
 * workstation can finish the work. Works in the cluster's directory. */
#ifndef EIDOLON_COMMAND_NODES_COLD_MARKER_H
#define EIDOLON_COMMAND_NODES_COLD_MARKER_H

#include "cluster-sim/command/nodes/status/status.h"
#include "replicate/world/restore_point_list.h"

struct cold_marker {
    unsigned number; /* 0: there is none */
    unsigned undo;
};

/* Ask the leader. Prints nothing. False: it does not answer. */
MUST_CHECK bool cold_marker_find(unsigned leader, struct cold_marker *marker);

/* Set the leader's `past.cold_point` if its release does not report that. */
void cold_marker_complete_status(struct cluster_status *status);

/* For a world without files. FAILED: it waits for those of a cold reboot; reported. */
MUST_CHECK enum outcome cold_marker_require_none(const struct cluster *cluster);

#endif

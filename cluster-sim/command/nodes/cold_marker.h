/* The named restore point `cold-reboot.pending.N`, which exists until a cold reboot ends. It holds
 * the same old world as the undo point N, but does not expire. As it is on the nodes' disks, any
 * workstation can finish the work. That of `rewind --keep` is `cold-reboot.pending.TARGET-HASH`, with
 * a hash of the kept paths, and directly follows its undo point. Works in the cluster's directory. */
#ifndef EIDOLON_COMMAND_NODES_COLD_MARKER_H
#define EIDOLON_COMMAND_NODES_COLD_MARKER_H

#include "cluster-sim/command/nodes/status/status.h"
#include "replicate/world/restore_point_list.h"

struct cold_marker {
    unsigned number; /* 0: there is none */
    unsigned undo;
    unsigned target; /* of `rewind --keep`; 0: it is a plain cold reboot */
    char name[MOMENT_NAME_BYTES];
};

/* Set its name, from `undo`, or from `target` and the hash of the kept paths. */
void cold_marker_name(struct cold_marker *marker, uint64_t paths_hash);

/* Ask the leader. Prints nothing. False: it does not answer. */
MUST_CHECK bool cold_marker_find(unsigned leader, struct cold_marker *marker);

/* Set the leader's `past.cold_point` if its release does not report that. */
void cold_marker_complete_status(struct cluster_status *status);

/* Report `problem` as caused by the unfinished work, and both ways on. Returns FAILED. */
enum outcome cold_marker_refuse(const struct cluster *cluster, const struct cold_marker *marker,
                                const char *problem);

/* For a world without files. FAILED: it waits for those of a cold reboot; reported. */
MUST_CHECK enum outcome cold_marker_require_none(const struct cluster *cluster);

#endif

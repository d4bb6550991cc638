/* `eidolon recover`: rebuilds a cluster that has permanently lost a majority of its disks.
 *
 * It uses the survivor's checkpoint and whole log up to the last complete epoch, committed or not.
 * All that clients saw was committed, so it is included if this disk received it. Uncommitted
 * epochs released no output (GATE), so they contradict nothing. Of several survivors the most up to
 * date is used (disk_knowledge.h). If a disk's log is damaged, its checkpoint counts.
 *
 * The world resumes as after a restore. Clients see the same ssh keys, addresses and forwards. For
 * the nodes it is a new cluster:
 *
 * - The survivor is the only member, with a much higher term, a new encryption key and history.
 * - A roster keeps its members and administrators, and begins a new lineage.
 * - Reachable nodes get a blank disk, and join.
 * - Unreachable nodes lose their identity, and join once they are deployed again.
 *
 * So no old disk can vote, as it has the wrong key (NO-AMNESIA). Old nodes that hear the new ones
 * suspend their world (replicate/roster/lineage.h). Restore points are copied (recover_points.h).
 *
 * Recovery is atomic. Old disks stay unchanged until the new ones are complete and MIGRATION_SWITCH
 * (state/swap.h) is written. After a crash before that, `recover` starts over and `start` changes
 * nothing; after a later one, either command finishes the recovery. */
#ifndef EIDOLON_COMMAND_RECOVER_H
#define EIDOLON_COMMAND_RECOVER_H

#include <stdbool.h>

#include "cluster-sim/command/state/cluster.h"

struct recover_options {
    bool yes;          /* do not ask */
    bool drops_points; /* copy no restore points */
    bool force;        /* ... even if one has data that the world lacks (unfinished.h) */
    unsigned from;     /* the source, even beside a majority; 0: the most up-to-date disk */
};

/* FAILED, reported: a majority may still exist, no disk is left, or the user declined; what was
 * running continues. Otherwise as lifecycle_start, but OK also without the lost nodes, and DEGRADED
 * if the world or a named or undo point lacks data. */
MUST_CHECK enum outcome recover_cluster(struct cluster *cluster, struct recover_options options);

#endif

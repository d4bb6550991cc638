/* Decides whether a bare-metal node gets its first disk (disks/bundle.h).
 *
 * A host has made that disk before its agent answers. A built-in agent also answers with a blank
 * disk, so its node counts as seen only when the disk holds a member's state. NO-AMNESIA: a node
 * is recorded as seen before it runs with its first disk, and gets none once the cluster has had a
 * leader. Works in the cluster's directory. */
#ifndef EIDOLON_COMMAND_NODES_FIRST_DISK_H
#define EIDOLON_COMMAND_NODES_FIRST_DISK_H

#include "cluster-sim/command/nodes/status.h"

/* For a built-in agent that answers and has no staged bundle: does its node still lack its first
 * disk? If it has it, it is recorded as seen. False also if the disk cannot be read. */
bool first_disk_is_awaited(const struct cluster *cluster, unsigned node);

/* Clear `awaits_first_disk` of all nodes if the cluster may have run. If it surely has, they are
 * recorded as seen, and join as new members. */
void first_disk_withhold(const struct cluster *cluster, struct cluster_status *status);

#endif

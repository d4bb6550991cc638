/* Decides whether a bare-metal node gets its first disk (disks/bundle.h).
 *
 * A host has made that disk before its agent answers. A built-in agent also answers with a blank
 * disk, so its node counts as seen only when the disk holds a member's state. NO-AMNESIA: a node
 * is recorded as seen before it runs with its first disk, and gets none once the cluster has had a
 * leader. Works in the cluster's directory. */
#ifndef EIDOLON_COMMAND_NODES_FIRST_DISK_H
#define EIDOLON_COMMAND_NODES_FIRST_DISK_H

#include "cluster-sim/command/nodes/status/status.h"

/* For a built-in agent that answers and has no staged bundle: does its node still lack its first
 * disk? If it has it, it is recorded as seen. False also if the disk cannot be read. */
bool first_disk_is_awaited(const struct cluster *cluster, unsigned node);

/* If the cluster has had a leader, record all waiting nodes as seen: they join as new members. */
void first_disk_withhold(const struct cluster *cluster, struct cluster_status *status);

/* May the waiting nodes get their first disks now? A silent node could have the only copy of a
 * world that this directory never saw, if its ISO has no agent. So all nodes must be blank, or
 * one must show an unused first disk. */
bool first_disk_is_due(const struct cluster *cluster, const struct cluster_status *status);

#endif

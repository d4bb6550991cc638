/* One node's QEMU: its command line, its start and its end. Works in the cluster's folder, under cluster_lock. */
#ifndef EIDOLON_COMMAND_QEMU_H
#define EIDOLON_COMMAND_QEMU_H

#include <stdbool.h>
#include <sys/types.h>

#include "cluster-sim/command/state/cluster.h"

/* Start the QEMU of `node` and return when its sockets listen. Already running: nothing happens.
 * FAILED: QEMU or the kernel is missing, a file of the node is, or QEMU ended at once; said with QEMU's own words. `*for_all`: it failed for what keeps
 * every node from starting, not this one. */
MUST_CHECK enum outcome qemu_start(const struct cluster *cluster, unsigned node, bool *for_all);

/* The same for a node on a host of its own (agent.h): with the kernel that its folder holds, and its card on `netdev`.
 * That QEMU is confined (confinement.h). */
MUST_CHECK enum outcome qemu_start_on_wire(const struct cluster *cluster, unsigned node,
                                           const char *netdev, unsigned mtu);

/* Nodes run on the QEMU that EIDOLON_QEMU names, else on ours (cluster-sim/qemu/README.md), else on
 * the distribution's. Has this machine one of them? */
MUST_CHECK bool qemu_is_there(void);

/* Is it ours, without EIDOLON_QEMU? */
MUST_CHECK bool qemu_is_ours(void);

/* What any other QEMU does when it emulates, for warnings. */
#define QEMU_DEFECT                                                                             \
    "loses the processor's flags when a SETcc instruction causes a page fault, so programs can " \
    "compute wrong results (see \"A defect of the emulator\" in linux.md)"

/* Is it running? `*pid` may be NULL. */
MUST_CHECK bool qemu_running(unsigned node, pid_t *pid);

/* End the QEMU of one node, or of all nodes (node 0) at the same time, and leave `note` as the reason that `status` tells (NULL: none).
 * FAILED: a process does not end; said. */
MUST_CHECK enum outcome qemu_end(const struct cluster *cluster, unsigned node, int signal_number, const char *note);

/* Why is the node's QEMU not running, in words. */
void qemu_explain_absence(unsigned node, char *reason, size_t reason_bytes);

#endif

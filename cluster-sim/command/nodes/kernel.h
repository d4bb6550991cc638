/* Chooses a node's kernel, so that a cluster never mixes releases by accident.
 *
 * DIR/nodeN/kernel.elf is the kernel that the node runs; nodes with the same one share the file. A
 * starting node takes the first that applies:
 *   1. The kernel that EIDOLON_KERNEL names, for a deliberate node-by-node upgrade.
 *   2. The kernel of most running nodes; in a tie, the one that this node ran last.
 *   3. This command's kernel (own_files.h), as no node is running. */
#ifndef EIDOLON_COMMAND_KERNEL_H
#define EIDOLON_COMMAND_KERNEL_H

#include "cluster-sim/command/base/outcome.h"
#include "cluster-sim/command/state/cluster.h"
#include "replicate/agent/kernel_slot.h"
#include <limits.h>
#include <stdbool.h>

/* Choose the kernel without storing it; `node` may be running. FAILED: reported. */
MUST_CHECK enum outcome kernel_choose(const struct cluster *cluster, unsigned node,
                                      char path[PATH_MAX]);

/* Choose the kernel, store it atomically in the directory of the stopped `node`, and return its
 * path. Needs the cluster's lock. FAILED: no such kernel, or no space; reported, nothing
 * changed. */
MUST_CHECK enum outcome kernel_for_node(const struct cluster *cluster, unsigned node,
                                        char path[NODE_PATH_BYTES]);

/* Find the kernel file of the running `node`. False: it is down, or the file is gone. */
MUST_CHECK bool kernel_of_node(unsigned node, char path[PATH_MAX]);

/* False: that file is not the kernel of a node that reports `release`. */
MUST_CHECK bool kernel_may_be_release(const char *kernel, const char *release);

/* Is it unreadable, or no ELF file, such as the bzImage of Linux? */
MUST_CHECK bool kernel_is_foreign(const char *kernel);

/* Is that file the kernel of a release before `release`, or an ELF file that names none? */
MUST_CHECK bool kernel_is_before(const char *kernel, const char *release);

/* Would it let an offline clone on hosts reach the network? */
MUST_CHECK bool kernel_lacks_offline(const char *kernel);

/* Refuse a kernel of the user's that is before the previous release. FAILED: reported. */
MUST_CHECK enum outcome kernel_check_named(const char *path);

/* The hash by which an installed node names it; `unreadable`, which none reports, on failure. */
void kernel_hash(const char *kernel, char hash[KERNEL_HASH_TEXT_BYTES]);
MUST_CHECK bool kernel_has_hash(const char *kernel, const char *hash);

/* Why an installed node cannot run it, to follow "that kernel". NULL: it can. */
const char *kernel_slot_obstacle(const char *kernel);

/* Do both files exist, with identical content? */
MUST_CHECK bool kernel_same(const char *one, const char *other);

/* Copy the kernel `from` atomically to `to` in the cluster's directory, sharing the file if a node
 * already has it. FAILED: reported. */
MUST_CHECK enum outcome kernel_keep(const struct cluster *cluster, const char *from,
                                    const char *to);

#endif

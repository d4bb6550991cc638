/* Which kernel a node starts with, so that a cluster never mixes releases unless somebody decides it.
 *
 * Each node's folder keeps the kernel that the node runs, DIR/nodeN/kernel.elf; nodes with the same
 * one share the file. A node that starts takes the first of these that there is:
 *   1. The kernel that EIDOLON_KERNEL names. So a release is brought in node by node, on purpose.
 *   2. What most of the nodes that run were started with; if as many have another, what this node
 *      ran last.
 *   3. The kernel of this command (own_files.h): no node runs, so the cluster starts as a whole.
 * A node that release 0.1 started keeps none. What its QEMU was given counts for it, as long as
 * that file is what it was. */
#ifndef EIDOLON_COMMAND_KERNEL_H
#define EIDOLON_COMMAND_KERNEL_H

#include "cluster-sim/command/base/outcome.h"
#include "cluster-sim/command/state/cluster.h"
#include <limits.h>
#include <stdbool.h>

/* Only decide; `node` may run. FAILED: said. */
MUST_CHECK enum outcome kernel_choose(const struct cluster *cluster, unsigned node,
                                      char path[PATH_MAX]);

/* Decide, keep the kernel in the node's folder, whole or not at all, and give its path there. Under
 * the cluster's lock, while `node` is down.
 * FAILED: there is no such kernel, or no room to keep it; said, and nothing has changed. */
MUST_CHECK enum outcome kernel_for_node(const struct cluster *cluster, unsigned node,
                                        char path[NODE_PATH_BYTES]);

/* The file that the running `node` was given as its kernel. False: `node` is down, or that file is
 * no longer what it was. */
MUST_CHECK bool kernel_of_node(unsigned node, char path[PATH_MAX]);

/* Is `text` somewhere in that file? False also if it cannot be read. */
MUST_CHECK bool kernel_has_text(const char *kernel, const char *text);

/* False: that file is not the kernel of a node that reports `release`. */
MUST_CHECK bool kernel_may_be_release(const char *kernel, const char *release);

/* False: it is of an earlier release, or no kernel of ours. */
MUST_CHECK bool kernel_runs_linux(const char *kernel);

/* Is it a kernel of ours that holds its whole world in memory, as up to release 0.6? */
MUST_CHECK bool kernel_lacks_paging(const char *kernel);
/* False: EIDOLON_KERNEL names such a kernel. */
MUST_CHECK bool kernel_named_pages(void);

/* Are both there, and the same to the last byte? */
MUST_CHECK bool kernel_same(const char *one, const char *other);

/* Copy the kernel `from` to `to` in the cluster's folder, whole or not at all; one that a node keeps
 * already takes no further room. FAILED: said. */
MUST_CHECK enum outcome kernel_keep(const struct cluster *cluster, const char *from,
                                    const char *to);

#endif

/* Finds out over ssh whether a host can take a node. Changes nothing there. */
#ifndef EIDOLON_COMMAND_NODES_HOST_CHECK_H
#define EIDOLON_COMMAND_NODES_HOST_CHECK_H

#include "cluster-sim/command/state/cluster.h"

/* USAGE, reported: it is no interface name, or is not safe in a shell command. */
MUST_CHECK enum outcome host_check_bridge_name(const char *bridge);

/* Does `host` have root access, QEMU, `bridge` and `memory_mib` of RAM? It must have no node of the
 * cluster other than `tolerated`, which may be 0. USAGE, FAILED: reported, with advice. */
MUST_CHECK enum outcome host_check(const struct cluster *cluster, const char *host,
                                   const char *bridge, unsigned memory_mib, unsigned tolerated);

/* Only the RAM, without root. FAILED: reported. */
MUST_CHECK enum outcome host_check_memory(const char *host, unsigned memory_mib);

enum host_content {
    HOST_MAY_HAVE_NODE, /* it cannot be asked */
    HOST_HAS_NODE,
    HOST_BLANK,
};

/* Does the host of `node` lack both its service and its keys? */
enum host_content host_check_content(const struct cluster *cluster, unsigned node);

#endif

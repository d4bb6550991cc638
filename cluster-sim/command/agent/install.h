/* A node as a service of its host: a unit of systemd that runs the node's agent, from the start of
 * the host on and again whenever it ends. Works in the node's folder, as root. */
#ifndef EIDOLON_COMMAND_INSTALL_H
#define EIDOLON_COMMAND_INSTALL_H

#include "cluster-sim/command/agent/host_wire.h"
#include "cluster-sim/command/base/outcome.h"
#include "cluster-sim/command/state/cluster.h"

/* Write the unit, enable it and start it; one that runs is restarted only if the unit or, by
 * `changed`, the node's files are new.
 * FAILED: said, with what to do. */
MUST_CHECK enum outcome install_node(const struct cluster *cluster, unsigned node,
                                     const struct host_wire *wire, bool changed);

/* Stop the node and remove its unit. Its folder stays. */
MUST_CHECK enum outcome uninstall_node(const struct cluster *cluster, unsigned node);

#endif

/* Installs a node's agent as a systemd service, which starts at boot and restarts whenever it
 * exits. Works in the node's directory, as root. */
#ifndef EIDOLON_COMMAND_INSTALL_H
#define EIDOLON_COMMAND_INSTALL_H

#include "cluster-sim/command/agent/host_wire.h"
#include "cluster-sim/command/base/outcome.h"
#include "cluster-sim/command/state/cluster.h"

/* A cluster's name in the description of a service. */
#define INSTALL_NAME_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"
enum { INSTALL_NAME_BYTES = 64 };

/* Write, enable and start the unit. A running service is restarted only if the unit differs or the
 * node's files have `changed`. FAILED: reported, with advice. */
MUST_CHECK enum outcome install_node(const struct cluster *cluster, unsigned node,
                                     const struct host_wire *wire, const char *cluster_name,
                                     bool changed);

/* For an agent that starts. If its unit lacks the restrictions, add them to it, and have
 * systemd replace this process; the node keeps running. A failure is only a warning. */
void install_restrict_agent(const struct cluster *cluster, unsigned node);

/* Stop the node and remove its unit. Its directory stays. */
MUST_CHECK enum outcome uninstall_node(const struct cluster *cluster, unsigned node);

/* `node start` on the node's host, which needs no key: let a stopped node run, by a restart of its
 * service. DEGRADED: it has none, or does not stay up. FAILED. Both are reported. */
MUST_CHECK enum outcome start_installed_node(const struct cluster *cluster, unsigned node);

#endif

/* Chooses the agents' TCP port, so that clusters can share hosts. A port is in use if something
 * listens on it, or if another node on the host has it, even one that is stopped. A port that the
 * user has named never changes. Works in the cluster's directory. */
#ifndef EIDOLON_COMMAND_NODES_AGENT_PORT_H
#define EIDOLON_COMMAND_NODES_AGENT_PORT_H

#include "cluster-sim/command/state/cluster.h"

enum { AGENT_PORT_CHOICES = 100 }; /* from COMMAND_AGENT_PORT on */

/* The port for `node` on a new `host`: the cluster's, if it is free there. Changes nothing.
 * FAILED, reported: the host cannot be asked, or no allowed port is free. */
MUST_CHECK enum outcome agent_port_choose(const struct cluster *cluster, unsigned node,
                                          const char *host, unsigned *port);

/* The same for all hosts of a cluster that does not exist yet. Sets hosts->agent_port. */
MUST_CHECK enum outcome agent_port_choose_common(struct hosts *hosts);

/* Before `deploy` installs `nodes`: move the cluster to another port if its own is in use on one of
 * their hosts, unless it has a roster, a quorum or other installed nodes, or all their agents
 * answer. Hosts that cannot be asked are left for the installation to report. The caller must not
 * hold the lock. FAILED: reported. */
MUST_CHECK enum outcome agent_port_settle(struct cluster *cluster, node_set nodes);

#endif

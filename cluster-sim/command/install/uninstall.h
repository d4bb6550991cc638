/* Removes a node from its machine, with its disk and its keys. */
#ifndef EIDOLON_COMMAND_INSTALL_UNINSTALL_H
#define EIDOLON_COMMAND_INSTALL_UNINSTALL_H

#include "cluster-sim/command/nodes/status/status.h"

/* Over ssh. False: `host` may still have the node; that is reported, with what to do there. */
MUST_CHECK bool uninstall_hosted(const struct cluster *cluster, unsigned node, const char *host);

/* The same for a member with a built-in agent. */
MUST_CHECK bool uninstall_machine(const struct cluster *cluster, unsigned node,
                                  const struct node_status *about);

#endif

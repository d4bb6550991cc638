/* The file `node` marks a host's directory for one node (agent/node_directory.h). All functions
 * work in that directory. */
#ifndef EIDOLON_COMMAND_STATE_NODE_IDENTITY_H
#define EIDOLON_COMMAND_STATE_NODE_IDENTITY_H

#include <stdbool.h>
#include <stdint.h>

#include "cluster-sim/command/state/cluster.h"

enum { NODE_IDENTITY_CHECKSUM_BYTES = 16 };

/* `checksum` is that of the bundle's part `cluster`, which lacks the settings that were found on
 * this host. Writing returns 0 or an errno value; reading returns false without a valid file. */
MUST_CHECK int node_identity_write(unsigned node,
                                   const uint8_t checksum[NODE_IDENTITY_CHECKSUM_BYTES]);
MUST_CHECK bool node_identity_read(unsigned *node, uint8_t checksum[NODE_IDENTITY_CHECKSUM_BYTES]);

/* The node that the working directory belongs to. 0: it is not a node's directory. */
unsigned node_identity_here(void);

/* Report that the command needs the cluster's keys, which this directory lacks. Returns FAILED. */
MUST_CHECK enum outcome node_identity_refuse(const struct cluster *cluster, unsigned node);

#endif

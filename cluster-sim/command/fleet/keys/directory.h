/* Builds an administrator's directory for a cluster that exists, from its roster and the settings
 * that the roster lacks. */
#ifndef EIDOLON_COMMAND_FLEET_KEYS_DIRECTORY_H
#define EIDOLON_COMMAND_FLEET_KEYS_DIRECTORY_H

#include "cluster-sim/command/state/cluster.h"
#include "cluster-sim/command/state/node_module.h"
#include "crypto/roster.h"

/* Create `path` atomically for `admin` from *cluster, which is on hosts, and from one node's
 * `module`, whose roster is committed. Enter it, and reload *cluster. FAILED: reported. */
MUST_CHECK enum outcome directory_create(struct cluster *cluster, const char *path,
                                         struct node_module *module, const struct identity *admin);

/* cluster_enter, but refuse a node's and a monitor's directory. */
MUST_CHECK enum outcome directory_enter(struct cluster *cluster, const char *path);

/* Make `admin` the key of the working directory. FAILED: reported. */
MUST_CHECK enum outcome directory_set_key(const struct cluster *cluster,
                                          const struct identity *admin);

#endif

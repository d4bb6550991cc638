/* The world's VLAN in `status`: the leader's setting, or without a leader the directory's. */
#ifndef EIDOLON_COMMAND_STATUS_VLAN_H
#define EIDOLON_COMMAND_STATUS_VLAN_H

#include "cluster-sim/command/nodes/status/status.h"

/* Also names nodes that have another setting, and a world that cannot use it. */
void status_print_vlan(const struct cluster *cluster, const struct cluster_status *status);

/* As hosts_vlan_text; the world's is valid until the next call. */
const char *status_vlan_of_node(const struct node_status *node);
const char *status_vlan_of_world(const struct cluster *cluster,
                                 const struct cluster_status *status);

#endif

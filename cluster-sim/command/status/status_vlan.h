/* The world's VLAN in `status`: the leader's setting, or without a leader the directory's. */
#ifndef EIDOLON_COMMAND_STATUS_VLAN_H
#define EIDOLON_COMMAND_STATUS_VLAN_H

#include "cluster-sim/command/nodes/status/status.h"

/* Also names nodes that have another setting, and a world that cannot use it. */
void status_print_vlan(const struct cluster *cluster, const struct cluster_status *status);

/* The member `vlan` of the world's JSON object, and of a node's. */
void status_print_vlan_json(const struct cluster *cluster, const struct cluster_status *status);
void status_print_node_vlan_json(const struct node_status *node);

#endif

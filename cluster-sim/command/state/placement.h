/* Where a cluster's nodes run: all on this machine, or each on a host of its own.
 *
 * Only placement_of decides that. A layer that acts differently in the two cases has one table with
 * a row for each kind (nodes/node_ops.h, network/background.c, disks/first_world.c). Other code
 * asks for the property that it depends on. */
#ifndef EIDOLON_COMMAND_STATE_PLACEMENT_H
#define EIDOLON_COMMAND_STATE_PLACEMENT_H

#include <stdbool.h>
#include <stdint.h>

#include "cluster-sim/command/state/cluster.h"

enum placement_kind { PLACEMENT_LOCAL, PLACEMENT_HOSTS, PLACEMENT_KINDS };

struct placement {
    enum placement_kind kind;
    /* Agents run the nodes, which then need neither this directory nor its background process. */
    bool has_agents;
    /* The background process is the nodes' network. */
    bool has_switch;
    /* The disk images are files in this directory. */
    bool has_local_disks;
    /* Clients reach the world at its own address, without a port forward. */
    bool has_world_address;
};

const struct placement *placement_of(const struct cluster *cluster);

/* USAGE, reported: it is a local cluster, which the command `what` does not support. */
MUST_CHECK enum outcome placement_require_hosts(const struct cluster *cluster, const char *what);

/* The address of the host of `node`. NULL: the node runs on this machine. */
const char *placement_host(const struct cluster *cluster, unsigned node);

/* The enum accel for a temporary cluster on this machine. A setting for hosts says nothing about
 * it. */
unsigned placement_local_accel(const struct cluster *cluster);

/* The addresses of the nodes and the world. */
void cluster_node_address(const struct cluster *cluster, unsigned node, uint8_t address[4]);
void cluster_node_mac(const struct cluster *cluster, unsigned node, uint8_t mac[6]);
void cluster_world_address(const struct cluster *cluster, uint8_t address[4]);
void cluster_world_mac(const struct cluster *cluster, uint8_t mac[6]);

/* Those on the private network of a cluster on this machine, 10.77.0.0/24. */
void private_node_address(unsigned node, uint8_t address[4]);
void private_node_mac(unsigned node, uint8_t mac[6]);
extern const uint8_t private_world_mac[6];
extern const uint8_t private_world_address[4];
extern const uint8_t private_gateway_address[4];
extern const uint8_t private_netmask[4];

/* The members of `after` that `before` lacks, or has with another MAC address. */
node_set cluster_newcomers(const struct cluster *before, const struct cluster *after);

#endif

#include "cluster-sim/command/state/placement.h"

#include <string.h>

#include "cluster-sim/command/state/accel.h"

static const struct placement local = {
    .kind = PLACEMENT_LOCAL, .has_switch = true, .has_local_disks = true};
static const struct placement hosts = {
    .kind = PLACEMENT_HOSTS, .has_agents = true, .has_world_address = true};

const struct placement *placement_of(const struct cluster *cluster)
{
    return cluster->hosts.count == 0 ? &local : &hosts;
}

const char *placement_host(const struct cluster *cluster, unsigned node)
{
    return placement_of(cluster) == &local ? NULL
                                           : hosts_address_of(cluster->hosts.names[node - 1]);
}

unsigned placement_local_accel(const struct cluster *cluster)
{
    return placement_of(cluster) == &local ? cluster->accel : ACCEL_TCG;
}

void cluster_node_address(const struct cluster *cluster, unsigned node, uint8_t address[4])
{
    if (placement_of(cluster) == &local) {
        private_node_address(node, address);
    } else {
        hosts_node_address(cluster->id, node, address);
    }
}

void cluster_node_mac(const struct cluster *cluster, unsigned node, uint8_t mac[6])
{
    if (placement_of(cluster) == &local) {
        private_node_mac(node, mac);
    } else {
        hosts_node_mac(cluster->id, node, mac);
    }
}

void cluster_world_address(const struct cluster *cluster, uint8_t address[4])
{
    memcpy(address,
           placement_of(cluster) == &local ? private_world_address : cluster->hosts.world_address,
           4);
}

void cluster_world_mac(const struct cluster *cluster, uint8_t mac[6])
{
    if (placement_of(cluster) == &local) {
        memcpy(mac, private_world_mac, sizeof private_world_mac);
    } else {
        hosts_world_mac(cluster->id, mac);
    }
}

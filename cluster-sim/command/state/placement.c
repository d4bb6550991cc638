#include "cluster-sim/command/state/placement.h"

#include <string.h>

#include "cluster-sim/command/state/accel.h"

const uint8_t private_world_mac[6] = {0x02, 0xe1, 0xd0, 0x00, 0x00, 0x01};
const uint8_t private_world_address[4] = {10, 77, 0, 100};
const uint8_t private_gateway_address[4] = {10, 77, 0, 2};
const uint8_t private_netmask[4] = {255, 255, 255, 0};

void private_node_address(unsigned node, uint8_t address[4])
{
    const uint8_t full[4] = {10, 77, 0, (uint8_t)(10 + node)};
    memcpy(address, full, sizeof full);
}

void private_node_mac(unsigned node, uint8_t mac[6])
{
    const uint8_t full[6] = {0x52, 0x54, 0x00, 0xe1, 0x00, (uint8_t)node};
    memcpy(mac, full, sizeof full);
}

static const struct placement local = {
    .kind = PLACEMENT_LOCAL, .has_switch = true, .has_local_disks = true};
static const struct placement hosts = {
    .kind = PLACEMENT_HOSTS, .has_agents = true, .has_world_address = true};

const struct placement *placement_of(const struct cluster *cluster)
{
    return cluster->hosts.count == 0 ? &local : &hosts;
}

enum outcome placement_require_hosts(const struct cluster *cluster, const char *what)
{
    if (placement_of(cluster) == &hosts) {
        return OUTCOME_OK;
    }
    return outcome_fail(OUTCOME_USAGE,
                        "`%s` is for a cluster on hosts, and the nodes of %s run on this machine; "
                        "to move them: %s migrate %s --hosts a,b,c ...",
                        what, cluster->shown, command_name(), cluster->shown);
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
    if (cluster->generation != 0) {
        memcpy(mac, cluster->member[node - 1].mac, 6);
    } else if (placement_of(cluster) == &local) {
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

node_set cluster_newcomers(const struct cluster *before, const struct cluster *after)
{
    node_set newcomers = after->members & ~before->members;
    FOR_EACH_NODE (node, after->members & before->members) {
        uint8_t old[6], new[6];
        cluster_node_mac(before, node, old);
        cluster_node_mac(after, node, new);
        newcomers |= memcmp(old, new, sizeof old) != 0 ? node_set_of(node) : 0;
    }
    return newcomers;
}

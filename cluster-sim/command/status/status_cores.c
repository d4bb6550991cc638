#include "cluster-sim/command/status/status_cores.h"

#include <stdio.h>

#include "include/abi/cores.h"

static unsigned setting_of(const struct node_status *node)
{
    return node->cores_configured != 0 ? (unsigned)node->cores_configured : 1;
}

unsigned status_cores_configured(const struct cluster *cluster, const struct cluster_status *status)
{
    const struct node_status *leader = &status->nodes[status->host];
    return leader->cores_configured != 0 ? setting_of(leader) : cluster_cores(cluster);
}

unsigned status_cores_online(const struct node_status *node)
{
    return node->cores_online != 0 ? (unsigned)node->cores_online : 1;
}

static void print_node(const struct cluster *cluster, unsigned node,
                       const struct node_status *about, unsigned cores)
{
    const unsigned online = status_cores_online(about);
    if (online == cores && setting_of(about) == cores) {
        return;
    }
    printf("cores: node %u has %u online", node, online);
    if (setting_of(about) != cores) {
        printf(", as a change is unfinished; run: %s resize %s --cores %u\n", command_name(),
               cluster->shown, cluster_cores(cluster));
    } else if (online == cluster->member[node - 1].cores) {
        printf(", its limit from `node set`\n");
    } else {
        printf("; its machine has no more that it can use\n");
    }
}

void status_print_core_differences(const struct cluster *cluster,
                                   const struct cluster_status *status)
{
    const unsigned cores = status_cores_configured(cluster, status);
    const struct system_look *look = &status->system;
    FOR_EACH_NODE (node, cluster->members) {
        if (status->nodes[node].answered) {
            print_node(cluster, node, &status->nodes[node], cores);
        }
    }
    if (look->cpus > cores) {
        printf("cores: programs still see %u CPUs, until: %s world reboot %s\n", look->cpus,
               command_name(), cluster->shown);
    }
}

void status_print_cores(const struct cluster *cluster, const struct cluster_status *status)
{
    const unsigned cores = status_cores_configured(cluster, status);
    const struct node_status *leader = &status->nodes[status->host];
    if (cores > 1) {
        printf("cores: %u configured", cores);
        if (leader->answered) {
            printf(", %u online on the leader", status_cores_online(leader));
        }
        printf("\n");
    }
    status_print_core_differences(cluster, status);
    if (status->system.waits_for_cpu && status_cores_online(leader) == cores &&
        cores < ABI_CORES_MAX) {
        printf("cores: programs are waiting for a CPU; if the machines have idle cores: %s resize "
               "%s --cores %u\n",
               command_name(), cluster->shown,
               2 * cores < ABI_CORES_MAX ? 2 * cores : ABI_CORES_MAX);
    }
}

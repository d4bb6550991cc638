#include "cluster-sim/command/status/status_members.h"

#include <stdio.h>

#include "include/disk/roster.h"

uint64_t status_generation(const struct cluster *cluster, const struct cluster_status *status)
{
    const uint64_t newest = status_newest_roster(status)->generation;
    return newest > cluster->generation ? newest : cluster->generation;
}

static void print_set(const char *name, node_set nodes)
{
    FOR_EACH_NODE (node, nodes) {
        if (node == node_set_next(nodes, 0)) {
            printf("; %s %u", name, node);
        } else {
            printf(", %u", node);
        }
    }
}

void status_print_members(const struct cluster *cluster, const struct cluster_status *status)
{
    const uint64_t generation = status_generation(cluster, status);
    const node_set voters = status_voters(cluster, status), spares = status_spares(cluster, status);
    if (generation == 0) {
        return;
    }
    printf("roster: generation %llu", (unsigned long long)generation);
    print_set("voting", voters);
    print_set("spare", spares);
    print_set("joining", cluster->members & ~(voters | spares | cluster->leaving));
    print_set("leaving", cluster->leaving);
    print_set("preferred as leader", cluster_with_lead(cluster, ROSTER_LEAD_PREFER));
    print_set("avoided as leader", cluster_with_lead(cluster, ROSTER_LEAD_AVOID));
    print_set("witness", cluster_witnesses(cluster));
    printf("\n");
}

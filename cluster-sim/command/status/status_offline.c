#include "cluster-sim/command/status/status_offline.h"

#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/state/offline.h"
#include "cluster-sim/command/state/placement.h"

/* A monitor's directory does not learn that the clone went online. */
unsigned status_reach(const struct cluster *cluster, const struct cluster_status *status)
{
    const struct node_status *leader = &status->nodes[status->host];
    if (!placement_of(cluster)->has_agents || status->host == 0 || !leader->answered) {
        return cluster->hosts.reach;
    }
    return hosts_reach_after(cluster->hosts.reach, strcmp(leader->reach, "offline") == 0);
}

void status_print_offline(const struct cluster *cluster, const struct cluster_status *status)
{
    const char *line = offline_describe(status_reach(cluster, status), cluster->shown);
    if (line != NULL) {
        puts(line);
    }
}

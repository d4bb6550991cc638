#include "cluster-sim/command/status/status_vlan.h"

#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/state/monitor.h"

const char *status_vlan_of_node(const struct node_status *node)
{
    return node->answered && node->vlan[0] != 0 ? node->vlan : "none";
}

const char *status_vlan_of_world(const struct cluster *cluster, const struct cluster_status *status)
{
    static char text[VLAN_TEXT_BYTES];
    const struct node_status *leader = &status->nodes[status->host];
    return status->host != 0 && leader->answered ? status_vlan_of_node(leader)
                                                 : hosts_vlan_text(&cluster->hosts, text);
}

void status_print_vlan(const struct cluster *cluster, const struct cluster_status *status)
{
    const char *setting = status_vlan_of_world(cluster, status);
    if (strcmp(setting, "none") != 0) {
        printf("vlan: %s\n", setting);
    }
    char stored[VLAN_TEXT_BYTES];
    if (strcmp(hosts_vlan_text(&cluster->hosts, stored), setting) != 0 && !monitor_is_here()) {
        printf("vlan: this directory has %s: it is out of date, or a change is unfinished; set it "
               "again: %s vlan %s SETTING\n",
               stored, command_name(), cluster->shown);
    }
    FOR_EACH_NODE (node, cluster->members) {
        const char *its = status_vlan_of_node(&status->nodes[node]);
        if (status->nodes[node].answered && strcmp(its, setting) != 0) {
            printf("vlan: node %u has %s, so a failover would change it; set it again: %s vlan %s "
                   "SETTING\n",
                   node, its, command_name(), cluster->shown);
        }
    }
}

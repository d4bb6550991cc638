#include "cluster-sim/command/status/status_kernel.h"

#include <stdio.h>

void status_print_watchdogs(const struct cluster *cluster, const struct cluster_status *status)
{
    unsigned count = 0;
    FOR_EACH_NODE (node, cluster->members) {
        const struct node_kernel *kernel = &status->nodes[node].kernel;
        if (kernel->watchdog[0] != 0) {
            printf("%s node %u %s", count++ == 0 ? "watchdog:" : ",", node, kernel->watchdog);
        }
        if (kernel->watchdog_device[0] != 0) {
            printf(" (%s)", kernel->watchdog_device);
        }
    }
    if (count > 0) {
        printf("\n");
    }
}

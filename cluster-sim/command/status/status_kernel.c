#include "cluster-sim/command/status/status_kernel.h"

#include <stdio.h>

#include "cluster-sim/command/base/json.h"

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

static const char *or_null(const char *text)
{
    return text[0] != 0 ? text : NULL;
}

void status_print_kernel_json(const struct node_kernel *kernel)
{
    json_field("kernel", kernel->hash[0] == 0
                             ? json_null()
                             : json_pack("{ss sb ss?}", "hash", kernel->hash, "trial",
                                         kernel->is_trial, "failed", or_null(kernel->failed)));
    json_field("watchdog", kernel->watchdog[0] == 0
                               ? json_null()
                               : json_pack("{ss ss?}", "state", kernel->watchdog, "device",
                                           or_null(kernel->watchdog_device)));
}

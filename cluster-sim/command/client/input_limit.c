#include "cluster-sim/command/client/input_limit.h"

#include <stdio.h>
#include <sys/param.h>

#include "cluster-sim/command/base/amount.h"
#include "cluster-sim/command/nodes/status/status.h"

const char *input_limit_check(const struct cluster *cluster, uint64_t bytes)
{
    static struct cluster_status status;
    static char why[3 * PATH_MAX];
    char size[AMOUNT_BYTES];
    const uint64_t recorded = (uint64_t)cluster->world_memory_mib << 20;
    if (bytes > recorded && status.host == 0) {
        status_collect(cluster, &status);
    }
    const uint64_t world_bytes = MAX(recorded, status.nodes[status.host].past.memory_bytes);
    if (bytes <= world_bytes) {
        return NULL;
    }
    (void)snprintf(why, sizeof why,
                   "it is larger than this world, whose size is %s; to grow that: %s resize %s "
                   "--size SIZE",
                   amount_of_bytes(world_bytes, size), command_name(), cluster->shown);
    return why;
}

#include "cluster-sim/command/verbs/lose_disk.h"

#include <string.h>

#include "cluster-sim/command/nodes/node_ops.h"
#include "cluster-sim/command/nodes/status.h"
#include "cluster-sim/command/nodes/world_source.h"

static struct cluster_status status;

/* A running voter has the world. The disk of another node has it if `recover` could start there. */
static bool has_other_copy(const struct cluster *cluster, unsigned node)
{
    static struct world_source source;
    static struct world_survivors survivors;
    bool absent[COMMAND_NODES_MAX + 1] = {false};
    char reason[REASON_BYTES_MAX];
    for (unsigned other = 1; other <= cluster->nodes; other++) {
        const struct node_status *about = &status.nodes[other];
        if (other != node && about->answered && about->voter &&
            strcmp(about->disk_state, "ok") == 0) {
            return true;
        }
        absent[other] = other == node || about->host_silent;
    }
    const enum status found =
        world_source_of_survivor(&source, cluster, absent, &survivors, reason);
    world_source_close(&source);
    return found == STATUS_OK;
}

enum outcome lose_disk_command(struct cluster *cluster, unsigned node)
{
    status_collect(cluster, &status);
    return node_ops(cluster)->lose_disk(cluster, node, !has_other_copy(cluster, node));
}

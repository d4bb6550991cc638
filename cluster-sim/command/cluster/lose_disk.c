/* `node lose-disk`: gives a node a blank disk. If no other node is known to hold the world, the old
 * disk is renamed to nodeN/ERASED_DISK_FILE instead of being deleted. */
#include <string.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/nodes/node_ops.h"
#include "cluster-sim/command/nodes/status/status.h"
#include "cluster-sim/command/nodes/world_source.h"
#include "cluster-sim/command/state/cluster.h"

static struct cluster_status status;

/* A running voter has the world. The disk of another node has it if `recover` could start there. */
static bool has_other_copy(const struct cluster *cluster, unsigned node)
{
    static struct world_source source;
    static struct world_survivors survivors;
    bool absent[COMMAND_NODES_MAX + 1] = {false};
    char reason[REASON_BYTES_MAX];
    FOR_EACH_NODE (other, cluster->members) {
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

/* FAILED, reported: the node runs, or its disk cannot be replaced; the disk is unchanged then. */
static enum outcome lose_disk_command(struct cluster *cluster, unsigned node)
{
    status_collect(cluster, &status);
    return node_ops(cluster)->lose_disk(cluster, node, !has_other_copy(cluster, node));
}

const struct command cmd_node_lose_disk = {
    .name = "node lose-disk",
    .form = "DIR NODE",
    .summary = "erase the disk of a node that is down",
    .details =
        "At its next start the node rejoins and copies the world from the others. If no other node "
        "has the world, the old disk is kept beside the new one, as disk.img.erased; a bare-metal "
        "node refuses instead.",
    .example = "node lose-disk demo 1",
    .refresh = REFRESH_HOSTS,
    .on_node = lose_disk_command,
};

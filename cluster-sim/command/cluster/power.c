/* `stop`, and `node stop`, `start`, `kill` and `lose-disk`. */
#include <string.h>

#include "cluster-sim/command/agent/install.h"
#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/nodes/lifecycle.h"
#include "cluster-sim/command/nodes/node_ops.h"
#include "cluster-sim/command/nodes/status/status.h"
#include "cluster-sim/command/nodes/world_source.h"
#include "cluster-sim/command/state/cluster.h"
#include "cluster-sim/command/state/node_identity.h"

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

/* If no other node is known to hold the world, the old disk is kept as nodeN/ERASED_DISK_FILE.
 * FAILED, reported: the node runs, or its disk cannot be replaced; the disk is unchanged then. */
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

const struct command cmd_node_stop = {
    .name = "node stop",
    .form = "DIR NODE",
    .summary = "shut a node down gracefully",
    .details = "If it runs the world, the world moves to another node first.",
    .example = "node stop demo 2",
    .refresh = REFRESH_HOSTS,
    .on_node = lifecycle_node_stop,
};

static enum outcome start_command(struct cluster *cluster, unsigned node)
{
    return node_identity_here() == node ? start_installed_node(cluster, node)
                                        : lifecycle_node_start(cluster, node);
}

const struct command cmd_node_start = {
    .name = "node start",
    .form = "DIR NODE",
    .summary = "boot a node that is down",
    .details = "As root on a host, DIR may be the directory of its node, in /var/lib/eidolon.",
    .example = "node start demo 2",
    .refresh = REFRESH_HOSTS,
    .on_node = start_command,
};

const struct command cmd_node_kill = {
    .name = "node kill",
    .form = "DIR NODE",
    .summary = "kill a node, as in a power failure",
    .details = "If it is the leader, a failover follows.",
    .example = "node kill demo 1",
    .refresh = REFRESH_HOSTS,
    .on_node = lifecycle_node_kill,
};

static enum outcome run_stop(struct cluster *cluster, const struct arguments *arguments)
{
    (void)arguments;
    return lifecycle_stop(cluster);
}

const struct command cmd_stop = {
    .name = "stop",
    .form = "DIR",
    .summary = "power off all nodes",
    .details = "Files and running programs are kept, and resume at the next `start`. Port forwards "
               "end; those with a chosen local port return then.",
    .example = "stop demo",
    .refresh = REFRESH_HOSTS,
    .with = run_stop,
};

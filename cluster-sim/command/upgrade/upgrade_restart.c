#include "cluster-sim/command/upgrade/upgrade_restart.h"

#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/cluster/forward.h"
#include "cluster-sim/command/history/history.h"
#include "cluster-sim/command/network/background_process.h"
#include "cluster-sim/command/nodes/lifecycle.h"
#include "cluster-sim/command/nodes/node_ops.h"
#include "cluster-sim/command/nodes/operation.h"
#include "cluster-sim/command/nodes/release.h"
#include "cluster-sim/command/upgrade/upgrade_metal.h"
#include "include/release.h"

enum outcome upgrade_restart_background(const struct cluster *cluster)
{
    if (!release_is_background_old()) {
        return OUTCOME_OK;
    }
    progress("replacing the background process, which is older than release " RELEASE_PREVIOUS_TEXT
             "; connections through its ports end");
    return background_process_restart(cluster);
}

/* The node of a silent host would keep its kernel, and the others might need it for a quorum. */
static enum outcome require_hosts(const struct cluster *cluster,
                                  const struct cluster_status *status)
{
    FOR_EACH_NODE (node, cluster->members) {
        if (status->nodes[node].host_silent) {
            return outcome_fail(OUTCOME_DEGRADED,
                                "upgrade refused: all nodes must restart together, and the host "
                                "of node %u does not answer; bring it back, or replace it with "
                                "the command of the release that the nodes run; look at: %s "
                                "status %s",
                                node, command_name(), cluster->shown);
        }
    }
    return OUTCOME_OK;
}

/* The kernels are sent first, so that a failed upload leaves the world running. A node that has a
 * recent release already keeps running on its host. */
static enum outcome stop_with_new_kernel(const struct rolling *change)
{
    struct cluster *cluster = change->cluster;
    const node_set old = release_find_old_nodes(cluster, change->status);
    bool is_spared[COMMAND_NODES_MAX + 1] = {false};
    FOR_EACH_NODE (node, cluster->members) {
        const struct node_status *about = &change->status->nodes[node];
        const bool is_metal = node_is_bare_metal(about);
        is_spared[node] = (old & node_set_of(node)) == 0 && (about->answered || is_metal);
        if (!is_spared[node]) {
            TRY(is_metal ? upgrade_metal_before_stop(change, node)
                         : node_ops(cluster)->give_kernel(cluster, node));
        }
    }
    TRY(node_ops(cluster)->halt_present(cluster, "stopped by `eidolon upgrade`", is_spared));
    FOR_EACH_NODE (node, old) {
        TRY(upgrade_metal_prepare(change, node));
    }
    return OUTCOME_OK;
}

static enum outcome start_all(struct cluster *cluster)
{
    static const volatile sig_atomic_t never; /* a signal must not leave the world stopped */
    unsigned terminal_port;
    TRY(cluster_lock(cluster));
    const enum outcome outcome = lifecycle_start(cluster, &never, &terminal_port);
    const bool may_run = outcome == OUTCOME_OK || outcome == OUTCOME_DEGRADED;
    if (may_run) {
        forward_reopen_all(cluster);
    }
    cluster_unlock(cluster);
    return may_run ? OUTCOME_OK : outcome;
}

static enum outcome restart(const struct rolling *change)
{
    TRY(stop_with_new_kernel(change));
    TRY(upgrade_restart_background(change->cluster));
    return start_all(change->cluster);
}

enum outcome upgrade_restart_nodes(const struct rolling *change)
{
    const struct cluster *cluster = change->cluster;
    TRY(require_hosts(cluster, change->status));
    if (release_find_old_nodes(cluster, change->status) != 0) {
        progress("nodes before release " RELEASE_PREVIOUS_TEXT
                 " cannot be upgraded one at a time: all "
                 "of them will stop, and start with the new kernel. The world pauses until then, "
                 "and keeps its programs; connections may end. There is no way back to that "
                 "release");
    }
    if (change->status->leader != 0) {
        history_keep_upgrade_undo(cluster);
    }
    TRY(operation_step(cluster, change->verb, change->options));
    const enum outcome outcome = restart(change);
    return outcome == OUTCOME_OK
               ? OUTCOME_OK
               : outcome_fail(outcome,
                              "the upgrade is unfinished, and the world is kept; fix the error "
                              "above, then: %s upgrade %s%s",
                              command_name(), cluster->shown, change->options);
}

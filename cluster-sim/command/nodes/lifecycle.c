#include "cluster-sim/command/nodes/lifecycle.h"

#include <signal.h>
#include <stdio.h>

#include "cluster-sim/command/network/background_call.h"
#include "cluster-sim/command/network/background_process.h"
#include "cluster-sim/command/nodes/node_ops.h"
#include "cluster-sim/command/state/files.h"
#include "cluster-sim/command/state/placement.h"

void lifecycle_end_if_unused(const struct cluster *cluster)
{
    if (node_ops(cluster)->none_runs(cluster) && !background_process_end()) {
        progress("the background process of %s does not end", cluster->shown);
    }
}

enum outcome lifecycle_start(const struct cluster *cluster,
                             const volatile sig_atomic_t *interrupted, unsigned *host_port)
{
    static struct background_call call;
    enum outcome outcome = background_process_start(cluster);
    if (outcome != OUTCOME_OK) {
        return outcome;
    }
    outcome = background_ask(cluster, &call, "opening a port forward to the world's terminal",
                             "forward 0 7000 0");
    if (outcome == OUTCOME_OK && sscanf(call.text, "port %u", host_port) != 1) {
        outcome = outcome_fail(OUTCOME_FAILED, "the background process of %s gave an answer that cannot be read", cluster->shown);
    }
    if (outcome == OUTCOME_OK) {
        outcome = node_ops(cluster)->start_all(cluster, interrupted);
    }
    if (outcome != OUTCOME_OK) {
        lifecycle_end_if_unused(cluster);
    }
    return outcome;
}

static enum outcome stop_processes(struct cluster *cluster, bool with_nodes)
{
    enum outcome outcome =
        with_nodes ? node_ops(cluster)->halt_all(cluster, "stopped by `eidolon stop`") : OUTCOME_OK;
    if (!background_process_end() && outcome == OUTCOME_OK) {
        outcome = outcome_fail(OUTCOME_FAILED, "the background process of %s does not end", cluster->shown);
    }
    background_process_keep_ports();
    return outcome;
}

enum outcome lifecycle_halt(struct cluster *cluster, const char *note)
{
    enum outcome outcome = cluster_lock(cluster);
    if (outcome == OUTCOME_OK) {
        outcome = node_ops(cluster)->halt_all(cluster, note);
        cluster_unlock(cluster);
    }
    return outcome;
}

enum outcome lifecycle_stop(struct cluster *cluster)
{
    enum outcome outcome = cluster_lock(cluster);
    if (outcome == OUTCOME_OK) {
        outcome = stop_processes(cluster, true);
        cluster_unlock(cluster);
    }
    return outcome;
}

enum outcome lifecycle_destroy(struct cluster *cluster)
{
    enum outcome outcome = cluster_lock(cluster);
    if (outcome == OUTCOME_OK) {
        outcome = stop_processes(cluster, !placement_of(cluster)->has_agents);
    }
    if (outcome == OUTCOME_OK) {
        outcome = destroy_files(cluster);
    }
    cluster_unlock(cluster);
    return outcome;
}

enum outcome lifecycle_node_start(struct cluster *cluster, unsigned node)
{
    return node_ops(cluster)->start(cluster, node);
}

enum outcome lifecycle_node_stop(struct cluster *cluster, unsigned node)
{
    return node_ops(cluster)->stop(cluster, node);
}

enum outcome lifecycle_node_kill(struct cluster *cluster, unsigned node)
{
    return node_ops(cluster)->kill(cluster, node);
}

#include "cluster-sim/command/upgrade/releases.h"

#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/history/history.h"
#include "cluster-sim/command/history/nodes.h"
#include "cluster-sim/command/network/node_request.h"
#include "cluster-sim/command/nodes/kernel.h"

static struct past past;
static struct background_call call;

/* Judged by the management replies that the file contains. One that is not an Eidolon kernel does
 * not count as older, so no restore point is dropped for it. */
static bool is_older(const char *kernel)
{
    return kernel_has_text(kernel, "raft role ") && !kernel_has_text(kernel, "moments keep TOKEN");
}

/* Would `kernel` refuse a node's disk because of the retention? After a reset, each node needs a
 * checkpoint until it does not. */
static bool refuses_retention(const struct cluster *cluster, const char *kernel)
{
    if (!kernel_has_text(kernel, "raft role ") || kernel_has_text(kernel, "moments retention ")) {
        return false;
    }
    const uint64_t deadline_ms = clock_ms() + COMMAND_MOMENT_CHANGE_MS;
    FOR_EACH_NODE (node, cluster->members) {
        while (nodes_ask(node, "moments", &call) == STATUS_OK && past_parse(&past, call.text) &&
               past.stores_retention) {
            if (!retention_equals(past.retention, RETENTION_DEFAULT) || clock_ms() > deadline_ms) {
                return true;
            }
            sleep_ms(COMMAND_MOMENT_ASK_MS);
        }
    }
    return false;
}

bool releases_may_run(const struct cluster *cluster, const char *kernel)
{
    static struct cluster_status status;
    if (refuses_retention(cluster, kernel)) {
        return false;
    }
    if (!is_older(kernel)) {
        return true;
    }
    status_collect(cluster, &status);
    return nodes_look(cluster, &status, &past) != STATUS_OK || past.count == 0;
}

static enum outcome check_names(const struct cluster *cluster)
{
    char names[MOMENTS_MAX * (MOMENT_NAME_BYTES + 2)] = "";
    size_t bytes = 0;
    for (unsigned at = 0; at < past.count; at++) {
        if (past.points[at].kind == MOMENT_NAMED) {
            bytes += (size_t)snprintf(names + bytes, sizeof names - bytes, "%s%s",
                                      bytes > 0 ? ", " : "", past.points[at].name);
        }
    }
    return bytes == 0
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_FAILED,
                              "upgrade refused: that release keeps no restore points, and these "
                              "have names: %s; nothing was changed; save what you need with "
                              "`%s backup %s FILE --at NAME`, then: %s history drop %s NAME",
                              names, command_name(), cluster->shown, command_name(),
                              cluster->shown);
}

static enum outcome drop_all(const struct cluster *cluster, const struct cluster_status *status)
{
    if (past.count == 0 && !past.is_new_format) {
        /* So that none keeps itself before the first older node is there. */
        enum status result =
            node_request(&call, status->leader, COMMAND_MANAGEMENT_DEADLINE_MS, "moments drop all");
        (void)result; /* if a node then refuses its disk, the upgrade is rolled back */
        return OUTCOME_OK;
    }
    enum outcome outcome = check_names(cluster);
    FOR_EACH_NODE (node, cluster->members) {
        if (outcome != OUTCOME_OK) {
            break;
        }
        if (status->nodes[node].state != NODE_UP) {
            outcome =
                outcome_fail(OUTCOME_DEGRADED,
                             "upgrade refused: that release keeps no restore points, and node %u "
                             "cannot clear its disk of them: %s; nothing was changed; look "
                             "at: %s status %s",
                             node, status->nodes[node].reason, command_name(), cluster->shown);
        }
    }
    if (outcome != OUTCOME_OK) {
        return outcome;
    }
    enum status result = nodes_change(cluster, "moments drop all", &call);
    if (result != STATUS_OK) {
        return nodes_fail(cluster, "upgrade", result, &call);
    }
    progress("that release keeps no restore points: %u %s dropped", past.count,
             past.count == 1 ? "is" : "are");
    return OUTCOME_OK;
}

static void warn_of_no_undo(const char *reason)
{
    progress("no restore point is kept before this upgrade: %s", reason);
}

enum outcome releases_prepare(const struct cluster *cluster, const struct cluster_status *status,
                              const char *kernel)
{
    if (refuses_retention(cluster, kernel)) {
        return outcome_fail(OUTCOME_FAILED,
                            "upgrade refused: that release has a fixed retention of restore "
                            "points; nothing was changed; first run: %s history retention %s "
                            "--reset",
                            command_name(), cluster->shown);
    }
    if (nodes_look(cluster, status, &past) != STATUS_OK) {
        warn_of_no_undo("no node reports any");
        return OUTCOME_OK; /* the nodes are older, or `upgrade` reports their fault */
    }
    bool older = is_older(kernel);
    if (older && cluster->world_program == BOOT_WORLD_LINUX && !kernel_runs_linux(kernel)) {
        return outcome_fail(OUTCOME_FAILED, "upgrade refused: that release runs no Linux programs; "
                                            "nothing was changed");
    }
    if (older) {
        return drop_all(cluster, status);
    }
    if (status->leader != 0 && past.older == 0) {
        (void)history_keep_undo(cluster, "upgrade");
    } else {
        warn_of_no_undo(past.older != 0 ? "a node's release has none" : "no node leads");
    }
    return OUTCOME_OK;
}

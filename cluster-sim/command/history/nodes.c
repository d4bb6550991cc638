#include "cluster-sim/command/history/nodes.h"

#include <string.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/network/background_process.h"
#include "cluster-sim/command/nodes/node_ops.h"
#include "cluster-sim/command/nodes/world_source.h"
#include "cluster-sim/command/state/node_identity.h"
#include "cluster-sim/command/state/sizes.h"

/* --- The list --- */

/* Of those that answer and were not `asked`. 0: there is none. */
static unsigned find_knowing(const struct cluster *cluster, const struct cluster_status *status,
                             const bool asked[COMMAND_NODES_MAX + 1])
{
    unsigned best = 0;
    if (status->leader != 0 && !asked[status->leader]) {
        return status->leader;
    }
    FOR_EACH_NODE (node, cluster->members) {
        const struct node_status *about = &status->nodes[node];
        if (about->answered && !asked[node] &&
            (best == 0 || about->applied_index > status->nodes[best].applied_index)) {
            best = node;
        }
    }
    return best;
}

enum status nodes_look(const struct cluster *cluster, const struct cluster_status *status,
                       struct past *past)
{
    static struct background_call call;
    bool asked[COMMAND_NODES_MAX + 1] = {false};
    enum status worst = STATUS_CLOSED;
    for (unsigned node; (node = find_knowing(cluster, status, asked)) != 0; asked[node] = true) {
        enum status result = nodes_ask(node, "moments", &call);
        if (result == STATUS_OK && past_parse(past, call.text)) {
            return STATUS_OK;
        }
        worst = result == STATUS_INVALID ? result : worst;
    }
    return worst;
}

static enum outcome list_disks(const struct cluster *cluster, const char *what, struct past *past)
{
    static struct moment_list list;
    char reason[REASON_BYTES_MAX] = "";
    if (world_source_restore_points(cluster, &list, reason) != STATUS_OK) {
        return outcome_fail(OUTCOME_FAILED,
                            "%s failed: no disk of %s can be read (%s); look at: %s status %s",
                            what, cluster->shown, reason, command_name(), cluster->shown);
    }
    past_take_list(past, &list);
    return OUTCOME_OK;
}

enum outcome nodes_list(const struct cluster *cluster, const char *what, struct past *past)
{
    static struct cluster_status status;
    if (node_identity_here() != 0 || node_ops(cluster)->none_runs(cluster)) {
        return list_disks(cluster, what, past);
    }
    if (background_process_prepare(cluster) != OUTCOME_OK) {
        return OUTCOME_FAILED;
    }
    status_collect(cluster, &status);
    enum status result = nodes_look(cluster, &status, past);
    if (result == STATUS_OK || result == STATUS_INVALID) {
        return result == STATUS_OK ? OUTCOME_OK : list_disks(cluster, what, past);
    }
    enum outcome outcome = status_require_world(cluster, &status, what);
    return outcome != OUTCOME_OK
               ? outcome
               : outcome_fail(
                     OUTCOME_FAILED,
                     "%s failed: no node reports its restore points; look at: %s status %s", what,
                     command_name(), cluster->shown);
}

/* --- Changes --- */

enum outcome nodes_await_leader(const struct cluster *cluster, const char *what,
                                struct cluster_status *status)
{
    if (background_process_prepare(cluster) != OUTCOME_OK) {
        return OUTCOME_FAILED;
    }
    status_collect(cluster, status);
    if (status->leader != 0 && status->background_alive) {
        return OUTCOME_OK;
    }
    TRY(status_await_world(cluster, status, what, 0));
    return status->blind && status->leader == 0
               ? outcome_fail(OUTCOME_FAILED,
                              "%s failed: the hosts' agents pass it on, and too few answer; look "
                              "at: %s status %s",
                              what, command_name(), cluster->shown)
               : OUTCOME_OK;
}

enum outcome nodes_fail(const struct cluster *cluster, const char *what, enum status status,
                        const struct background_call *call)
{
    if (status == STATUS_TIMED_OUT) {
        return outcome_fail(OUTCOME_TIMED_OUT,
                            "%s has not ended: %s; it is atomic, and the result will show in: %s "
                            "history %s; look at: %s status %s",
                            what, call->sentence, command_name(), cluster->shown, command_name(),
                            cluster->shown);
    }
    const char *reason = strstr(call->sentence, "reason ");
    reason = reason == NULL ? call->sentence : reason + strlen("reason ");
    if (status == STATUS_NO_SPACE) {
        return outcome_fail(OUTCOME_FAILED,
                            "%s refused: %s; the world is unchanged; to make room: %s history drop "
                            "%s MOMENT, or %s resize %s --disk %u",
                            what, reason, command_name(), cluster->shown, command_name(),
                            cluster->shown, sizes_next_disk_mib(cluster));
    }
    return outcome_fail(status == STATUS_NOT_FOUND ? OUTCOME_NOT_FOUND : OUTCOME_FAILED,
                        "%s failed: %s; nothing was changed; look at: %s %s %s", what, reason,
                        command_name(), status == STATUS_UNSUPPORTED ? "status" : "history",
                        cluster->shown);
}

uint64_t nodes_available_bytes(const struct cluster *cluster)
{
    static struct past past;
    static struct cluster_status status;
    status_collect(cluster, &status);
    uint64_t bytes = UINT64_MAX;
    const uint64_t deadline_ms = clock_ms() + COMMAND_MOMENT_MISSING_MS;
    enum status result;
    while ((result = nodes_look(cluster, &status, &past)) == STATUS_OK && past.is_counting &&
           clock_ms() < deadline_ms) {
        sleep_ms(COMMAND_BACKUP_ASK_MS);
    }
    status_collect(cluster, &status);
    FOR_EACH_NODE (node, cluster->members) {
        const struct node_status *about = &status.nodes[node];
        bytes = about->answered && about->past.free_bytes < bytes ? about->past.free_bytes : bytes;
    }
    for (unsigned at = 0; result == STATUS_OK && !past.is_counting && at < past.count &&
                          past.points[at].kind == MOMENT_SCHEDULED;
         at++) {
        bytes += past.points[at].bytes;
    }
    return bytes;
}

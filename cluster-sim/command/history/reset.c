/* `eidolon world reset`: replaces a stopped world with a new one. Every failure is reported. */
#include <string.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/confirm.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/history/history.h"
#include "cluster-sim/command/network/background_call.h"
#include "cluster-sim/command/network/node_request.h"
#include "cluster-sim/command/nodes/status/status.h"
#include "cluster-sim/command/rootfs/upload.h"

static struct background_call call;
static struct cluster_status status;

static enum outcome wait_for_fresh_world(const struct cluster *cluster)
{
    uint64_t deadline_ms = clock_ms() + COMMAND_RESET_DEADLINE_MS;
    while (status.host == 0 || strcmp(status.world_state, "running") != 0) {
        if (clock_ms() > deadline_ms) {
            return outcome_fail(
                OUTCOME_TIMED_OUT,
                "the reset was accepted, but no fresh world runs after %d s; look at: %s status %s",
                COMMAND_RESET_DEADLINE_MS / 1000, command_name(), cluster->shown);
        }
        sleep_ms(20);
        status_collect(cluster, &status);
    }
    return OUTCOME_OK;
}

static enum outcome run_world_reset(struct cluster *cluster, const struct arguments *arguments)
{
    status_collect(cluster, &status);
    if (status.state == CLUSTER_STOPPED || status.state == CLUSTER_NO_QUORUM ||
        !status.background_alive) {
        return status_require_world(cluster, &status, "world reset");
    }
    if (strcmp(status.world_state, "stopped") != 0) {
        return outcome_fail(
            OUTCOME_FAILED,
            "world reset refused: the world is not stopped but %s; a reset would destroy it",
            status.world_state);
    }
    FOR_EACH_NODE (node, cluster->members) {
        if (status.nodes[node].need == NEED_PROCESSOR) {
            return outcome_fail(OUTCOME_FAILED,
                                "world reset refused, as no new world could be created: node %u: "
                                "%s; what to do: %s status %s",
                                node, status.nodes[node].reason, command_name(), cluster->shown);
        }
    }
    if (history_keep_undo(cluster, "reset") == 0 && !arguments_has(arguments, &yes_option)) {
        TRY(confirm_ask("Delete the world's files and objects, with no way back?",
                        "the world is unchanged; `history drop` makes room for a restore point"));
    }
    status_collect(cluster, &status); /* another node may lead by now */
    unsigned leader = status.leader;
    if (node_request(&call, leader, COMMAND_MANAGEMENT_DEADLINE_MS, "reset") != STATUS_OK) {
        return outcome_fail(OUTCOME_FAILED,
                            "world reset failed: node %u reported: %s; look at: %s status %s",
                            leader, call.sentence, command_name(), cluster->shown);
    }
    TRY(wait_for_fresh_world(cluster));
    return rootfs_upload(cluster);
}

const struct command cmd_world_reset = {
    .name = "world reset",
    .form = "DIR [OPTIONS]",
    .summary = "replace a crashed world with a new one",
    .details = "Deletes all files and programs of the old world. It is refused unless `status` "
               "shows the world as stopped, and asks if that cannot be kept as a restore point. To "
               "keep the files, use `world reboot --cold`.",
    .options = {&yes_option},
    .example = "world reset demo",
    .needs = NEEDS_LINUX,
    .with = run_world_reset,
};

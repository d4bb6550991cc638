#include "cluster-sim/command/nodes/move.h"

#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/network/background_call.h"
#include "cluster-sim/command/nodes/status.h"

static struct background_call call;
static struct cluster_status status;

static enum outcome request_move(const struct cluster *cluster, unsigned node)
{
    enum status result =
        background_request(&call, COMMAND_MANAGEMENT_DEADLINE_MS + 500, "manage %u %d move %u",
                           status.host, COMMAND_MANAGEMENT_DEADLINE_MS, node);
    if (result == STATUS_OK) {
        return OUTCOME_OK;
    }
    enum outcome outcome = result == STATUS_TIMED_OUT ? OUTCOME_TIMED_OUT : OUTCOME_FAILED;
    return outcome_fail(outcome, "the world cannot move to node %u: %s; look at: %s status %s",
                        node, call.sentence, command_name(), cluster->shown);
}

enum outcome move_world(const struct cluster *cluster, unsigned node)
{
    enum outcome outcome = status_await_world(cluster, &status, "move", 0);
    if (outcome != OUTCOME_OK) {
        return outcome;
    }
    if (status.blind) {
        return outcome_fail(OUTCOME_FAILED,
                            "move failed: no agent reports which node runs the world; it can move "
                            "itself: %s exec %s 'import eidolon; eidolon.move(%u)'",
                            command_name(), cluster->shown, node);
    }
    if (status.host == 0) {
        return outcome_fail(OUTCOME_FAILED,
                            "move failed: no node runs the world at this moment; try again, or "
                            "look at: %s status %s",
                            command_name(), cluster->shown);
    }
    if (status.host == node) {
        printf("the world is on node %u already\n", node);
        return OUTCOME_OK;
    }
    if (!status.nodes[node].answered || status.nodes[node].state != NODE_UP) {
        return outcome_fail(OUTCOME_DEGRADED, "the world cannot move to node %u: it is %s: %s",
                            node, node_state_name(status.nodes[node].state),
                            status.nodes[node].reason);
    }
    unsigned from = status.host;
    outcome = request_move(cluster, node);
    uint64_t deadline_ms = clock_ms() + COMMAND_MOVE_DEADLINE_MS;
    while (outcome == OUTCOME_OK) {
        status_collect(cluster, &status);
        const struct node_status *old_host = &status.nodes[from];
        if (old_host->answered && strcmp(old_host->move_state, "failed") == 0) {
            return outcome_fail(
                OUTCOME_FAILED, "the world stays on node %u: the move to node %u failed: %s", from,
                node, old_host->move_reason[0] != 0 ? old_host->move_reason : "no reason is known");
        }
        if (status.host == node && old_host->answered &&
            strcmp(old_host->move_state, "done") == 0) {
            printf("moved from node %u to node %u, stopped for %.1f ms\n", from, node,
                   (double)old_host->move_stopped_us / 1000.0);
            return OUTCOME_OK;
        }
        if (status.host != 0 && status.host != node && old_host->answered &&
            strcmp(old_host->move_state, "done") == 0) {
            return outcome_fail(OUTCOME_FAILED,
                                "the world moved to node %u, which lost it at once: node %u runs "
                                "it now; look at: %s status %s",
                                node, status.host, command_name(), cluster->shown);
        }
        if (clock_ms() > deadline_ms) {
            return outcome_fail(OUTCOME_TIMED_OUT,
                                "the move to node %u has not ended in %d s; look at: %s status %s",
                                node, COMMAND_MOVE_DEADLINE_MS / 1000, command_name(),
                                cluster->shown);
        }
        sleep_ms(20);
    }
    return outcome;
}

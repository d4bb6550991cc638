#include "cluster-sim/command/nodes/move.h"

#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/network/node_request.h"
#include "cluster-sim/command/nodes/status/status.h"

static const struct command_option force_option = {
    "--force", .help = "even if its processor lacks features that the world has seen; programs "
                       "that use them are killed"};

enum { ATTEMPTS_MAX = 3 };

static struct background_call call;
static struct cluster_status status;

static enum outcome request_move(const struct cluster *cluster, unsigned node)
{
    enum status result =
        node_request(&call, status.host, COMMAND_MANAGEMENT_DEADLINE_MS, "move %u", node);
    if (result == STATUS_OK) {
        return OUTCOME_OK;
    }
    enum outcome outcome = result == STATUS_TIMED_OUT ? OUTCOME_TIMED_OUT : OUTCOME_FAILED;
    return outcome_fail(outcome, "the world cannot move to node %u: %s; look at: %s status %s",
                        node, call.sentence, command_name(), cluster->shown);
}

static bool move_is(unsigned from, const char *state)
{
    return strcmp(status.nodes[from].move_state, state) == 0;
}

/* Until node `from` has a result, and some node runs the world. */
static enum outcome await_end(const struct cluster *cluster, unsigned from, unsigned node)
{
    const uint64_t deadline_ms = clock_ms() + COMMAND_MOVE_DEADLINE_MS;
    for (;;) {
        status_collect(cluster, &status);
        const bool late = clock_ms() > deadline_ms;
        if (status.host != 0 && (move_is(from, "done") || move_is(from, "failed"))) {
            return OUTCOME_OK;
        }
        if (late && move_is(from, "failed")) {
            return outcome_fail(OUTCOME_FAILED,
                                "the move to node %u failed, and no node runs the world: %s; "
                                "look at: %s status %s",
                                node, status.nodes[from].move_reason, command_name(),
                                cluster->shown);
        }
        if (late) {
            return outcome_fail(OUTCOME_TIMED_OUT,
                                "the move to node %u has not ended in %d s; look at: %s status %s",
                                node, COMMAND_MOVE_DEADLINE_MS / 1000, command_name(),
                                cluster->shown);
        }
        sleep_ms(20);
    }
}

/* Raft does not promise that the target of a leadership transfer wins. */
static bool third_node_won(unsigned from, unsigned node)
{
    return move_is(from, "failed") && status.host != from && status.host != node;
}

static enum outcome report_end(const struct cluster *cluster, unsigned from, unsigned node)
{
    const struct node_status *source = &status.nodes[from];
    const char *reason = source->move_reason[0] != 0 ? source->move_reason : "no reason is known";
    const bool done = move_is(from, "done");
    if (status.host == node && done) {
        printf("moved from node %u to node %u, stopped for %.1f ms\n", from, node,
               (double)source->move_stopped_us / 1000.0);
        return OUTCOME_OK;
    }
    if (status.host == node) {
        printf("moved from node %u to node %u by a failover: %s\n", from, node, reason);
        return OUTCOME_OK;
    }
    if (done) {
        return outcome_fail(OUTCOME_FAILED,
                            "the world moved to node %u, which lost it at once: node %u runs "
                            "it now; look at: %s status %s",
                            node, status.host, command_name(), cluster->shown);
    }
    return outcome_fail(OUTCOME_FAILED, "the world %s on node %u: the move to node %u failed: %s",
                        status.host == from ? "stays" : "is now", status.host, node, reason);
}

static bool is_unsound(unsigned node)
{
    return status.nodes[node].conditions[CONDITION_WRONG_RESULTS].text[0] != 0;
}

/* A voter other than `except` that can run the world, and computes right results. 0: none. */
static unsigned find_sound(const struct cluster *cluster, unsigned except)
{
    const node_set voters = status_voters(cluster, &status) & ~cluster->leaving;
    FOR_EACH_NODE (node, voters & ~cluster_witnesses(cluster)) {
        const struct node_status *about = &status.nodes[node];
        if (node != except && about->answered && about->state == NODE_UP &&
            about->missing_features[0] == 0 && !is_unsound(node)) {
            return node;
        }
    }
    return 0;
}

static enum outcome move(const struct cluster *cluster, unsigned node, bool accepts_any)
{
    TRY(status_await_world(cluster, &status, "move", 0));
    if (status.blind) {
        return outcome_fail(OUTCOME_FAILED,
                            "move failed: no agent reports which node runs the world; it can move "
                            "itself: %s exec %s 'import eidolon; eidolon.move(%u)'",
                            command_name(), cluster->shown, node);
    }
    if (status.host == 0) {
        return outcome_fail(OUTCOME_FAILED,
                            "move failed: no node runs the world right now; try again, or "
                            "look at: %s status %s",
                            command_name(), cluster->shown);
    }
    if (status.host == node) {
        printf("the world is on node %u already\n", node);
        return OUTCOME_OK;
    }
    const unsigned sound =
        is_unsound(node) ? find_sound(cluster, accepts_any ? status.host : 0) : 0;
    if (sound != 0 && !accepts_any) {
        return outcome_fail(OUTCOME_DEGRADED,
                            "the world cannot move to node %u: its emulator computes wrong "
                            "results; what to do: %s status %s",
                            node, command_name(), cluster->shown);
    }
    node = sound != 0 ? sound : node;
    if (!status.nodes[node].answered || status.nodes[node].state != NODE_UP) {
        return outcome_fail(OUTCOME_DEGRADED, "the world cannot move to node %u: it is %s: %s",
                            node, node_state_name(status.nodes[node].state),
                            status.nodes[node].reason);
    }
    if (status.nodes[node].is_spare || node_set_has(cluster->leaving, node)) {
        return outcome_fail(OUTCOME_FAILED,
                            "the world cannot move to node %u: it is %s; choose a voter", node,
                            status.nodes[node].is_spare ? "a spare" : "being removed");
    }
    if (status.nodes[node].missing_features[0] != 0) {
        return outcome_fail(OUTCOME_DEGRADED,
                            "the world cannot move to node %u: its processor lacks %s, which the "
                            "world's programs may use; what to do: %s status %s",
                            node, status.nodes[node].missing_features, command_name(),
                            cluster->shown);
    }
    for (unsigned attempt = 1;; attempt++) {
        const unsigned from = status.host;
        TRY(request_move(cluster, node));
        TRY(await_end(cluster, from, node));
        const bool was_lost = move_is(from, "done") && status.host != node;
        const bool went_astray = was_lost || third_node_won(from, node);
        if (accepts_any && went_astray && status.host != from) {
            return report_end(cluster, from, status.host);
        }
        if (!went_astray || attempt == ATTEMPTS_MAX || !status.nodes[node].answered) {
            return report_end(cluster, from, node);
        }
        progress("node %u %s node %u; the move continues from there", status.host,
                 was_lost ? "took over at once from" : "won the election instead of", node);
    }
}

enum outcome move_world_away(const struct cluster *cluster, unsigned preferred)
{
    return move(cluster, preferred, true);
}

/* Move even if that node's processor lacks features that the world has seen. */
static enum outcome move_world_by_force(const struct cluster *cluster, unsigned node)
{
    status_collect(cluster, &status);
    if (status.nodes[node].missing_features[0] == 0) {
        return move(cluster, node, false);
    }
    if (node_request(&call, node, COMMAND_MANAGEMENT_DEADLINE_MS, "accept-features") != STATUS_OK) {
        return outcome_fail(OUTCOME_FAILED,
                            "the world cannot move to node %u: %s; look at: %s status %s", node,
                            call.sentence, command_name(), cluster->shown);
    }
    progress("warning: node %u lacks %s; running programs that use these are killed by SIGILL; to "
             "restart all programs: %s world reboot %s",
             node, status.nodes[node].missing_features, command_name(), cluster->shown);
    return move(cluster, node, false);
}

/* The owner's choice holds even if the node is far from the others, or is not preferred. */
static enum status request_stay(unsigned node)
{
    return node_request(&call, node, COMMAND_MANAGEMENT_DEADLINE_MS, "stay");
}

static enum outcome run_move(struct cluster *cluster, const struct arguments *arguments)
{
    unsigned node;
    TRY(cluster_parse_node(cluster, arguments_word(arguments, 1), &node));
    if (cluster->generation != 0) {
        TRY(status_await_world(cluster, &status, "move", 0));
        (void)request_stay(node); /* an avoided node would pass the world on at once */
    }
    TRY(arguments_has(arguments, &force_option) ? move_world_by_force(cluster, node)
                                                : move(cluster, node, false));
    const enum status result = request_stay(node);
    if (result != STATUS_OK) {
        progress("warning: the world may leave node %u again: %s; repeat the command", node,
                 call.sentence);
    }
    return OUTCOME_OK;
}

const struct command cmd_move = {
    .name = "move",
    .form = "DIR NODE [OPTIONS]",
    .summary = "move the world to another node: a planned switchover",
    .details = "NODE is a node's number or host. Connections stay open.",
    .options = {&force_option},
    .example = "move demo 2",
    .refresh = REFRESH_HOSTS,
    .with = run_move,
};

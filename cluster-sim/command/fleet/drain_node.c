#include "cluster-sim/command/fleet/drain_node.h"

#include <stdio.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/progress.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/cluster/start_progress.h"
#include "cluster-sim/command/fleet/ready.h"
#include "cluster-sim/command/network/node_request.h"
#include "cluster-sim/command/nodes/agents/agents.h"
#include "cluster-sim/command/nodes/lifecycle.h"
#include "cluster-sim/command/nodes/move.h"
#include "cluster-sim/command/nodes/release.h"
#include "cluster-sim/command/nodes/rolling.h"
#include "cluster-sim/command/state/placement.h"
#include "include/agent/agent.h"
#include "include/disk/roster.h"

enum { POLL_MS = 250 };

static struct cluster_status status;

/* --- The lease --- */

/* In ascending order, so that one of two rivals gets all. Returns the nodes whose agents have
 * granted it. */
static node_set request_lease(const struct cluster *cluster, const char *verb, unsigned node)
{
    static struct background_call call;
    node_set granted = 0;
    FOR_EACH_NODE (asked, cluster->members) {
        const enum status result =
            node_request(&call, asked, COMMAND_STATUS_DEADLINE_MS, "agent %s %u", verb, node);
        if (result == STATUS_BUSY) {
            return 0;
        }
        granted |= result == STATUS_OK ? node_set_of(asked) : 0;
    }
    return granted;
}

enum outcome drain_node_release(struct cluster *cluster, unsigned node)
{
    (void)request_lease(cluster, "release", node); /* otherwise it expires */
    return OUTCOME_OK;
}

/* --- Draining --- */

static bool is_stopped(unsigned node)
{
    return status.undeployed || status.nodes[node].stays_down;
}

/* The best of the other voters that can run the world. 0: there is none. */
static unsigned find_successor(const struct cluster *cluster, unsigned node)
{
    static const unsigned ranks[] = {[ROSTER_LEAD_NEVER] = 0,
                                     [ROSTER_LEAD_AVOID] = 1,
                                     [ROSTER_LEAD_ANY] = 2,
                                     [ROSTER_LEAD_PREFER] = 3};
    unsigned best = 0, best_rank = 0;
    FOR_EACH_NODE (other, status_voters(cluster, &status) & ~node_set_of(node)) {
        const unsigned rank = ranks[cluster->member[other - 1].lead];
        if (status.nodes[other].need != NEED_FEATURES && rank > best_rank) {
            best = other;
            best_rank = rank;
        }
    }
    return best;
}

static enum outcome check_others(const struct cluster *cluster, unsigned node)
{
    const char *shown = cluster->shown;
    const node_set voters = status_voters(cluster, &status), rest = voters & ~node_set_of(node);
    if (!node_set_is_majority(rest, voters)) {
        return outcome_fail(OUTCOME_FAILED,
                            "%s would lose its quorum without node %u; add nodes to it, or accept "
                            "the outage: %s stop %s",
                            shown, node, command_name(), shown);
    }
    FOR_EACH_NODE (other, rest) {
        const char *obstacle = ready_obstacle(&status, other);
        if (obstacle != NULL) {
            return outcome_fail(OUTCOME_FAILED,
                                "%s needs node %u, as node %u on %s is not ready: %s; what to do: "
                                "%s status %s",
                                shown, node, other, placement_host(cluster, other), obstacle,
                                command_name(), shown);
        }
    }
    if (status_is_changing(&status)) {
        return outcome_fail(OUTCOME_FAILED, "the members of %s are changing; wait for that", shown);
    }
    if (status.leader == 0 || find_successor(cluster, node) == 0) {
        return outcome_fail(OUTCOME_FAILED,
                            "%s needs node %u, as no other can run the world now; what to do: %s "
                            "status %s",
                            shown, node, command_name(), shown);
    }
    return OUTCOME_OK;
}

enum outcome drain_node_check(struct cluster *cluster, unsigned node)
{
    const node_set leased = request_lease(cluster, "lease", node);
    status_collect(cluster, &status);
    TRY(release_check_command(cluster, "host drain"));
    if (is_stopped(node)) {
        return OUTCOME_OK;
    }
    if (status.nodes[node].host_silent) {
        return outcome_fail(
            OUTCOME_FAILED, "node %u of %s cannot be stopped: %s; what to do: %s status %s", node,
            cluster->shown, status.nodes[node].absence, command_name(), cluster->shown);
    }
    TRY(check_others(cluster, node));
    if ((status_voters(cluster, &status) & ~leased) != 0) {
        return outcome_fail(OUTCOME_FAILED,
                            "another host of %s is being drained, or an agent was slow to answer; "
                            "try again; a drain that was killed counts for %d s",
                            cluster->shown, AGENT_LEASE_S);
    }
    return OUTCOME_OK;
}

static enum outcome undo_unless_led(struct cluster *cluster, unsigned node)
{
    const uint64_t deadline_ms = clock_ms() + COMMAND_MOVE_DEADLINE_MS;
    for (; clock_ms() < deadline_ms; sleep_ms(POLL_MS)) {
        node_set present = 0;
        status_collect(cluster, &status);
        FOR_EACH_NODE (other, cluster->members) {
            present |= status.nodes[other].answered ? node_set_of(other) : 0;
        }
        if (status.leader != 0 && node_set_is_majority(present, status_voters(cluster, &status))) {
            return OUTCOME_OK;
        }
        if (node_set_count(present) < cluster_quorum(cluster)) {
            break;
        }
    }
    TRY(lifecycle_node_start(cluster, node));
    return outcome_fail(OUTCOME_FAILED,
                        "%s lost another node meanwhile, so node %u was started again; what to do: "
                        "%s status %s",
                        cluster->shown, node, command_name(), cluster->shown);
}

enum outcome drain_node_stop(struct cluster *cluster, unsigned node)
{
    TRY(drain_node_check(cluster, node));
    if (is_stopped(node)) {
        printf("%s: node %u is stopped already\n", cluster->shown, node);
        return OUTCOME_OK;
    }
    /* The agent's own handover gives up soon, and stops the node all the same. */
    if (status.host == node && strcmp(status.world_state, "stopped") != 0) {
        progress("%s: moving the world", cluster->shown);
        TRY(move_world_away(cluster, find_successor(cluster, node)));
    }
    TRY(agents_send_to_node(cluster, node, "drain"));
    TRY(undo_unless_led(cluster, node));
    printf("%s: node %u is stopped\n", cluster->shown, node);
    return OUTCOME_OK;
}

/* --- Resuming --- */

enum outcome drain_node_resume(struct cluster *cluster, unsigned node)
{
    status_collect(cluster, &status);
    if (status.state == CLUSTER_STOPPED) {
        printf("%s: the cluster is stopped; to start it: %s start %s\n", cluster->shown,
               command_name(), cluster->shown);
    } else if (rolling_is_drained(&status, node)) {
        return lifecycle_node_start(cluster, node) == OUTCOME_OK
                   ? OUTCOME_OK
                   : outcome_fail(OUTCOME_FAILED, "node %u of %s stays drained; try again", node,
                                  cluster->shown);
    } else if (is_stopped(node)) {
        return outcome_fail(OUTCOME_DEGRADED,
                            "node %u of %s stays down, as no drain has stopped it; "
                            "to start it: %s node start %s %u",
                            node, cluster->shown, command_name(), cluster->shown, node);
    }
    return OUTCOME_OK;
}

enum outcome drain_node_await(struct cluster *cluster, unsigned node)
{
    struct start_progress furthest = {0};
    for (uint64_t advanced_ms = clock_ms();; sleep_ms(POLL_MS)) {
        status_collect(cluster, &status);
        const char *obstacle = ready_obstacle(&status, node);
        if (is_stopped(node)) {
            return OUTCOME_OK;
        }
        if (obstacle == NULL) {
            printf("%s: node %u is ready\n", cluster->shown, node);
            return OUTCOME_OK;
        }
        if (start_progress_note(&furthest, &status.nodes[node])) {
            advanced_ms = clock_ms();
        } else if (clock_ms() > advanced_ms + COMMAND_START_TIMEOUT_S * 1000) {
            return outcome_fail(OUTCOME_DEGRADED,
                                "node %u of %s is not ready: %s; what to do: %s status %s", node,
                                cluster->shown, obstacle, command_name(), cluster->shown);
        }
        if (progress_is_due()) {
            progress("%s: waiting for node %u: %s", cluster->shown, node, obstacle);
        }
    }
}

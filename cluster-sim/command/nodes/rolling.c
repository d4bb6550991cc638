#include "cluster-sim/command/nodes/rolling.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/base/deadline.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/progress.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/network/background_process.h"
#include "cluster-sim/command/network/node_request.h"
#include "cluster-sim/command/nodes/agents/agents.h"
#include "cluster-sim/command/nodes/lifecycle.h"
#include "cluster-sim/command/nodes/move.h"
#include "cluster-sim/command/nodes/operation.h"
#include "cluster-sim/command/state/files.h"
#include "cluster-sim/command/state/placement.h"
#include "include/agent/agent.h"
#include "include/disk/roster.h"

enum {
    STARTS_MAX =
        2, /* of a node that ends before it was well: the first end may be somebody's kill */
    MOVES_MAX = 3,
    LOOK_MS = 100,
    SUSPEND_S = AGENTS_BOOT_S + COMMAND_UPGRADE_NODE_MS / 1000, /* the longest restart */
    SILENCE_MS = 5000, /* then print what is being waited for */
};

static_assert(SUSPEND_S <= MANAGEMENT_SUSPEND_SPARE_S_MAX, "nodes accept it");

static volatile sig_atomic_t interrupted;

bool rolling_is_interrupted(void)
{
    return interrupted != 0;
}

/* --- Looking --- */

/* Has the node all that it needs to vote, and to run the world if its processor can? */
static bool is_whole(const struct node_status *node)
{
    return node->state == NODE_UP && (node->reason[0] == 0 || node->need == NEED_FEATURES) &&
           strcmp(node->world_state, "filling") != 0;
}

/* The first node that is not well. 0: all are. */
static unsigned find_unwell(const struct rolling *rolling)
{
    FOR_EACH_NODE (node, rolling->cluster->members) {
        if (!is_whole(&rolling->status->nodes[node])) {
            return node;
        }
    }
    return 0;
}

/* A cold reboot may need other nodes or larger disks first. */
static bool awaits_cold_reboot(const struct rolling *rolling)
{
    const struct cluster_status *status = rolling->status;
    return rolling->cluster->world_program == BOOT_WORLD_LINUX &&
           strcmp(status->world_state, "stopped") == 0;
}

/* Given that all nodes are whole. No upgrade or resize can fix a processor, so none waits for that. */
static bool is_healthy(const struct rolling *rolling)
{
    const struct cluster_status *status = rolling->status;
    bool lacks_features = false;
    FOR_EACH_NODE (node, rolling->cluster->members) {
        lacks_features |= status->nodes[node].need == NEED_FEATURES;
    }
    return status->state == CLUSTER_OK || ((lacks_features || awaits_cold_reboot(rolling)) &&
                                           status->background_alive && status->host != 0);
}

/* Another node that can run the world; 0: there is none. */
static unsigned find_heir(const struct rolling *rolling, unsigned node)
{
    const node_set voters = status_voters(rolling->cluster, rolling->status);
    FOR_EACH_NODE (heir, voters & ~cluster_witnesses(rolling->cluster)) {
        if (heir != node && rolling->status->nodes[heir].need != NEED_FEATURES) {
            return heir;
        }
    }
    return 0;
}

static bool can_switch_over(const struct rolling *rolling, unsigned node)
{
    return find_heir(rolling, node) != 0 && strcmp(rolling->status->world_state, "stopped") != 0;
}

/* Then the world may return to a leader that it has left. So that one hands it over as it stops. */
static bool has_preferences(const struct cluster *cluster)
{
    return cluster_with_lead(cluster, ROSTER_LEAD_ANY) != cluster->members;
}

bool rolling_is_drained(const struct cluster_status *status, unsigned node)
{
    const struct node_status *about = &status->nodes[node];
    return about->stays_down && strstr(about->absence, AGENT_DRAINED) != NULL;
}

static enum outcome refuse_drained(const struct cluster *cluster,
                                   const struct cluster_status *status, const char *verb)
{
    FOR_EACH_NODE (node, cluster->members) {
        if (rolling_is_drained(status, node)) {
            return outcome_fail(OUTCOME_FAILED,
                                "%s needs node %u, whose host is drained; first: %s host resume %s",
                                verb, node, command_name(), placement_host(cluster, node));
        }
    }
    return OUTCOME_OK;
}

/* --- One step --- */

/* A node that misses this may let a spare vote, which is needless but safe. */
static void suspend_spares(const struct cluster *cluster, unsigned seconds)
{
    static struct background_call calls[COMMAND_NODES_MAX];
    char line[48];
    (void)snprintf(line, sizeof line, "roster suspend-spare %u", seconds);
    node_request_all(calls, cluster->spares != 0 ? cluster->members : 0, COMMAND_STATUS_DEADLINE_MS,
                     line);
}

static enum outcome fail_interrupted(const struct rolling *rolling)
{
    return outcome_fail(OUTCOME_FAILED,
                        "interrupted; the nodes keep running as they are; to finish: %s %s %s%s",
                        command_name(), rolling->verb, rolling->cluster->shown, rolling->options);
}

static const char *why(const struct rolling *rolling, unsigned node)
{
    const char *reason = rolling->status->nodes[node].reason;
    return reason[0] != 0 ? reason : "it is still filling its image";
}

static enum outcome blame(struct rolling *rolling, unsigned node)
{
    rolling->blamed = node;
    text_copy(rolling->reason, sizeof rolling->reason, why(rolling, node));
    return OUTCOME_DEGRADED;
}

static enum outcome start_node(struct rolling *rolling, unsigned node, bool planned)
{
    struct cluster *cluster = rolling->cluster;
    enum outcome outcome =
        rolling->prepare != NULL ? rolling->prepare(rolling, node, planned) : OUTCOME_OK;
    rolling->starts[node]++;
    if (outcome == OUTCOME_OK && lifecycle_node_start(cluster, node) == OUTCOME_OK) {
        return OUTCOME_OK;
    }
    if (interrupted && node_is_bare_metal(&rolling->status->nodes[node])) {
        return fail_interrupted(rolling);
    }
    snprintf(rolling->reason, sizeof rolling->reason, "it cannot be started, see the error above");
    rolling->blamed = node;
    return OUTCOME_DEGRADED;
}

static enum outcome start_missing(struct rolling *rolling)
{
    struct cluster *cluster = rolling->cluster;
    TRY(refuse_drained(cluster, rolling->status, rolling->verb));
    FOR_EACH_NODE (node, cluster->members) {
        if (rolling->status->nodes[node].pid != 0 || rolling->status->nodes[node].host_silent) {
            continue;
        }
        if (rolling->starts[node] == STARTS_MAX) {
            return blame(rolling, node);
        }
        progress("node %u is down (%s); starting it", node, rolling->status->nodes[node].reason);
        TRY(operation_step(cluster, rolling->verb, rolling->options));
        enum outcome outcome = start_node(rolling, node, false);
        if (outcome != OUTCOME_OK) {
            return outcome;
        }
    }
    return OUTCOME_OK;
}

static enum outcome restart(struct rolling *rolling, unsigned node, bool planned)
{
    TRY(operation_step(rolling->cluster, rolling->verb, rolling->options));
    if (planned && rolling->before_stop != NULL) {
        TRY(rolling->before_stop(rolling, node));
    }
    progress("node %u restarts%s", node,
             cluster_size(rolling->cluster) == 1 ||
                     (node == rolling->status->host && planned && !can_switch_over(rolling, node))
                 ? "; the world is paused until it is back"
                 : "");
    suspend_spares(rolling->cluster, SUSPEND_S);
    if (rolling->restart != NULL) {
        return rolling->restart(rolling, node);
    }
    TRY(lifecycle_node_stop(rolling->cluster, node));
    return start_node(rolling, node, planned);
}

/* A node that does not know what another release wrote takes no part, so nobody waits for
 * it, and the changed node may know it. */
static enum outcome restart_refused(struct rolling *rolling)
{
    struct cluster *cluster = rolling->cluster;
    FOR_EACH_NODE (node, cluster->members) {
        enum node_need need = rolling->status->nodes[node].need;
        if (need == NEED_RELEASE && rolling->starts[node] == 0 &&
            !rolling->is_changed(rolling, node)) {
            return restart(rolling, node, false);
        }
    }
    return OUTCOME_OK;
}

/* A silent machine may be rebooting, after its watchdog or an interrupted change. */
static uint64_t patience_ms(const struct node_status *node)
{
    return node->host_silent && node_is_bare_metal(node) ? AGENTS_BOOT_S * 1000
                                                         : COMMAND_UPGRADE_NODE_MS;
}

/* Until `status` is ok and every node has its whole image. DEGRADED: `blamed` and `reason` say why
 * not, or there is nobody to blame and it was said. */
static enum outcome await_healthy(struct rolling *rolling)
{
    struct cluster *cluster = rolling->cluster;
    uint64_t began_ms = clock_ms();
    uint64_t fetched = 0, limit_ms = 0;
    bool reported = false;
    for (;;) {
        status_collect(cluster, rolling->status);
        if (rolling->observe != NULL) {
            TRY(rolling->observe(rolling, find_unwell(rolling) == 0 && is_healthy(rolling)));
        }
        unsigned unwell = find_unwell(rolling);
        if (unwell == 0 && is_healthy(rolling)) {
            memset(rolling->starts, 0, sizeof rolling->starts);
            return OUTCOME_OK;
        }
        if (interrupted) {
            return fail_interrupted(rolling);
        }
        if (!rolling->status->background_alive ||
            (unwell == 0 && status_lacks_features(cluster, rolling->status)) ||
            (status_stays_stopped(rolling->status) && !awaits_cold_reboot(rolling))) {
            return status_require_world(cluster, rolling->status, rolling->verb);
        }
        enum outcome outcome = start_missing(rolling);
        if (outcome == OUTCOME_OK) {
            outcome = restart_refused(rolling);
        }
        if (outcome != OUTCOME_OK) {
            return outcome;
        }
        /* A catch-up may take as long as it makes progress. */
        const bool advances = rolling->status->nodes[unwell].store.catchup_done > fetched;
        if (advances) {
            fetched = rolling->status->nodes[unwell].store.catchup_done;
            began_ms = clock_ms();
        }
        if (advances ? progress_is_due()
                     : !reported && unwell != 0 && clock_ms() > began_ms + SILENCE_MS) {
            progress("waiting for node %u: %s", unwell, why(rolling, unwell));
            reported = true;
        }
        const uint64_t wanted_ms = patience_ms(&rolling->status->nodes[unwell]);
        limit_ms = wanted_ms > limit_ms ? wanted_ms : limit_ms;
        if (clock_ms() > began_ms + limit_ms) {
            return unwell != 0
                       ? blame(rolling, unwell)
                       : outcome_fail(OUTCOME_DEGRADED,
                                      "%s stopped: no node runs the world; look at: %s status %s",
                                      rolling->verb, command_name(), cluster->shown);
        }
        sleep_ms(LOOK_MS);
    }
}

unsigned rolling_next(const struct rolling *rolling)
{
    unsigned next = 0;
    FOR_EACH_NODE (node, rolling->cluster->members) {
        if ((next == 0 || next == rolling->status->host) && !rolling->is_changed(rolling, node)) {
            next = node;
        }
    }
    return next;
}

/* Let the world leave `node`. One that it cannot leave now is asked again when all are well. */
static enum outcome move_away(struct rolling *rolling, unsigned node)
{
    enum outcome outcome = move_world_away(rolling->cluster, find_heir(rolling, node));
    return outcome == OUTCOME_OK || ++rolling->moves < MOVES_MAX ? OUTCOME_OK : outcome;
}

/* Such a node never becomes healthy. */
static enum outcome refuse_leaving(const struct cluster *cluster, const char *verb)
{
    const unsigned node = node_set_next(cluster->leaving, 0);
    return node == 0 ? OUTCOME_OK
                     : outcome_fail(OUTCOME_FAILED,
                                    "%s refused: node %u is being removed; finish that first: %s "
                                    "node remove %s %u",
                                    verb, node, command_name(), cluster->shown, node);
}

static enum outcome change_all(struct rolling *rolling)
{
    for (;;) {
        TRY(await_healthy(rolling));
        unsigned node = rolling_next(rolling);
        if (node == 0) {
            return OUTCOME_OK;
        }
        if (interrupted) {
            return fail_interrupted(rolling);
        }
        TRY(node == rolling->status->host && can_switch_over(rolling, node) &&
                    !has_preferences(rolling->cluster)
                ? move_away(rolling, node)
                : restart(rolling, node, true));
    }
}

enum outcome rolling_run(struct rolling *rolling)
{
    const struct cluster *cluster = rolling->cluster;
    TRY(refuse_leaving(cluster, rolling->verb));
    const enum outcome outcome = change_all(rolling);
    suspend_spares(cluster, 0);
    return outcome;
}

enum outcome rolling_begin(const struct cluster *cluster, struct cluster_status *status,
                           const char *verb, const char *stopped)
{
    if (background_process_prepare(cluster) != OUTCOME_OK) {
        return OUTCOME_FAILED;
    }
    status_collect(cluster, status);
    if (status->state == CLUSTER_STOPPED && stopped != NULL) {
        return outcome_fail(OUTCOME_NO_QUORUM, "the cluster in %s is stopped; %s: %s start %s",
                            cluster->shown, stopped, command_name(), cluster->shown);
    }
    if (status->blind) {
        return outcome_fail(OUTCOME_FAILED,
                            "%s failed: the hosts' agents do it, and too few answer; nothing was "
                            "changed; look at: %s status %s",
                            verb, command_name(), cluster->shown);
    }
    TRY(operation_claim(cluster, verb));
    TRY(refuse_leaving(cluster, verb));
    TRY(refuse_drained(cluster, status, verb));
    TRY(files_require_room(cluster, verb));
    if (placement_of(cluster)->has_agents) {
        TRY(agents_require_current(cluster, status, verb, false));
    }
    deadline_catch_signals(&interrupted);
    agents_skip_boot_on(&interrupted);
    return OUTCOME_OK;
}

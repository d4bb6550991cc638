#include "cluster-sim/command/fleet/members/wait.h"

#include <stdio.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/progress.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/history/nodes.h"

enum { POLL_MS = 200 };

struct wait {
    const struct cluster *cluster;
    struct cluster_status *status;
    node_set nodes;
    char obstacle[STATUS_REASON_BYTES + 40];
    unsigned missing_points;
    uint64_t advanced_ms;
    /* The best values so far. A transfer that starts over for ever is no progress. */
    struct {
        uint64_t fetched, started, stored;
    } records[COMMAND_NODES_MAX + 1];
};

static const struct roster_report *leader_report(const struct wait *wait)
{
    return &wait->status->nodes[wait->status->leader].roster;
}

static void note_record(struct wait *wait, uint64_t *record, uint64_t value)
{
    if (value > *record) {
        *record = value;
        wait->advanced_ms = clock_ms();
    }
}

static void note_progress(struct wait *wait)
{
    FOR_EACH_NODE (node, wait->cluster->members) {
        const struct node_status *about = &wait->status->nodes[node];
        if (wait->status->leader == 0) { /* the next leader may begin the transfer again */
            wait->records[node].fetched = about->store.catchup_done;
        }
        note_record(wait, &wait->records[node].fetched, about->store.catchup_done);
        if (!about->roster.is_ready) {
            note_record(wait, &wait->records[node].started, about->start_done);
        }
        if (wait->missing_points > 0 || !node_set_has(leader_report(wait)->ready, node)) {
            note_record(wait, &wait->records[node].stored,
                        about->past.disk_bytes - about->past.free_bytes);
        }
    }
}

/* `is_done` sets the obstacle otherwise. */
static enum outcome wait_until(struct wait *wait, bool (*is_done)(struct wait *wait))
{
    const struct cluster *cluster = wait->cluster;
    struct cluster_status *status = wait->status;
    for (wait->advanced_ms = clock_ms();; sleep_ms(POLL_MS)) {
        status_collect(cluster, status);
        text_copy(wait->obstacle, sizeof wait->obstacle, "the cluster has no leader");
        if (leader_report(wait)->generation > cluster->generation) {
            return outcome_fail(OUTCOME_FAILED, "another command has changed the cluster's nodes "
                                                "or keys meanwhile");
        }
        if (status->leader != 0 && leader_report(wait)->generation == cluster->generation &&
            is_done(wait)) {
            return OUTCOME_OK;
        }
        if (status->state == CLUSTER_STOPPED) {
            TRY(status_require_world(cluster, status, "the change"));
        }
        note_progress(wait);
        if (clock_ms() > wait->advanced_ms + COMMAND_UPGRADE_NODE_MS) {
            return outcome_fail(
                OUTCOME_TIMED_OUT, "no progress for %d s: %s; look at: %s status %s",
                COMMAND_UPGRADE_NODE_MS / 1000, wait->obstacle, command_name(), cluster->shown);
        }
        if (progress_is_due()) {
            progress("waiting: %s", wait->obstacle);
        }
    }
}

/* Name the one of `nodes` that the others probably wait for. */
static void blame(struct wait *wait, node_set nodes)
{
    const struct node_status *all = wait->status->nodes;
    unsigned worst = node_set_next(nodes, 0);
    FOR_EACH_NODE (node, nodes) {
        if (all[worst].answered &&
            (!all[node].answered || all[node].store.catchup_left > all[worst].store.catchup_left)) {
            worst = node;
        }
    }
    (void)snprintf(wait->obstacle, sizeof wait->obstacle, "node %u: %s", worst,
                   all[worst].reason[0] != '\0' ? all[worst].reason : "it is catching up");
}

static bool are_ready(struct wait *wait)
{
    node_set unready = wait->nodes & ~leader_report(wait)->ready;
    FOR_EACH_NODE (node, wait->nodes) {
        unready |= wait->status->nodes[node].roster.is_ready ? 0 : node_set_of(node);
    }
    unready &= ~leader_report(wait)->waiting;
    blame(wait, unready);
    return unready == 0;
}

enum outcome wait_ready(const struct cluster *cluster, struct cluster_status *status,
                        node_set nodes)
{
    struct wait wait = {.cluster = cluster, .status = status, .nodes = nodes};
    TRY(nodes == 0 ? OUTCOME_OK : wait_until(&wait, are_ready));
    FOR_EACH_NODE (node, nodes & leader_report(&wait)->waiting) {
        progress("node %u has all data, and gets its vote when the missing nodes are there too; "
                 "see: %s status %s",
                 node, command_name(), cluster->shown);
    }
    return OUTCOME_OK;
}

static bool is_settled(struct wait *wait)
{
    const node_set unready = cluster_voters(wait->cluster) & ~leader_report(wait)->ready;
    text_copy(wait->obstacle, sizeof wait->obstacle, "the leader is changing the voters");
    if (unready != 0) {
        blame(wait, unready);
    }
    return leader_report(wait)->is_settled;
}

enum outcome wait_settled(const struct cluster *cluster, struct cluster_status *status)
{
    struct wait wait = {.cluster = cluster, .status = status};
    return wait_until(&wait, is_settled);
}

/* --- Restore points --- */

static struct past past;

static bool look_at_points(struct wait *wait)
{
    text_copy(wait->obstacle, sizeof wait->obstacle, "the leader does not list its restore points");
    return nodes_look(wait->cluster, wait->status, &past) == STATUS_OK;
}

static node_set staying(const struct wait *wait)
{
    return wait->cluster->members & ~wait->cluster->leaving & ~wait->nodes;
}

static bool are_copied(struct wait *wait)
{
    unsigned missing = 0;
    if (!look_at_points(wait)) {
        return false;
    }
    for (unsigned at = 0; at < past.count; at++) {
        const struct restore_point *point = &past.points[at];
        if ((point->nodes & wait->nodes) != 0 && (point->nodes & staying(wait)) == 0) {
            missing++;
            (void)snprintf(wait->obstacle, sizeof wait->obstacle,
                           "no remaining node has restore point %llu yet (`history drop` gives it "
                           "up)",
                           (unsigned long long)point->number);
        }
    }
    wait->advanced_ms = missing < wait->missing_points ? clock_ms() : wait->advanced_ms;
    wait->missing_points = missing;
    return missing == 0;
}

enum outcome wait_copied(const struct cluster *cluster, struct cluster_status *status,
                         node_set departing)
{
    struct wait wait = {.cluster = cluster, .status = status, .nodes = departing};
    return wait_until(&wait, are_copied);
}

static bool has_inventory(struct wait *wait)
{
    const struct roster_report *report = leader_report(wait);
    blame(wait, report->voters & ~report->ready);
    return node_set_is_majority(report->ready, report->voters) && look_at_points(wait);
}

enum outcome wait_inventory(const struct cluster *cluster, struct cluster_status *status,
                            node_set departing, const char **lack)
{
    struct wait wait = {.cluster = cluster, .status = status, .nodes = departing};
    TRY(wait_until(&wait, has_inventory));
    *lack = "the remaining nodes have damaged blocks";
    FOR_EACH_NODE (node, staying(&wait) & leader_report(&wait)->ready) {
        const struct node_status *about = &status->nodes[node];
        *lack = about->answered && about->store.damaged == 0 ? NULL : *lack;
    }
    /* The newest scheduled one may be too young to be on any disk. */
    for (unsigned at = 0; at < past.count; at++) {
        const struct restore_point *point = &past.points[at];
        if ((point->nodes & staying(&wait)) == 0 &&
            (point->kind != MOMENT_SCHEDULED || at + 1 < past.count)) {
            *lack = "a restore point is on none of the remaining nodes";
        }
    }
    return OUTCOME_OK;
}

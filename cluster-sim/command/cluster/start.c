#include "cluster-sim/command/cluster/start.h"

#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "cluster-sim/command/base/deadline.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/progress.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/cluster/forward.h"
#include "cluster-sim/command/cluster/start_progress.h"
#include "cluster-sim/command/nodes/agents/agents.h"
#include "cluster-sim/command/nodes/lifecycle.h"
#include "cluster-sim/command/nodes/node_ops.h"
#include "cluster-sim/command/nodes/status/status.h"
#include "cluster-sim/command/rootfs/inner_cluster.h"
#include "cluster-sim/command/rootfs/services.h"
#include "cluster-sim/command/state/placement.h"
#include "include/disk/boot_config.h"

static volatile sig_atomic_t interrupted;
static enum outcome started; /* DEGRADED: not all nodes were */

/* --- Waiting for the world --- */

/* Does the world's terminal say anything to a new connection that asks `question`? `*descriptor`
 * is the attempt under way, -1 between attempts. */
static bool terminal_answers(const char *question, unsigned host_port, int *descriptor,
                             uint64_t *attempt_deadline_ms)
{
    uint64_t now_ms = clock_ms();
    if (*descriptor < 0) {
        *descriptor = local_connect((uint16_t)host_port);
        *attempt_deadline_ms = now_ms + 1000;
        if (*descriptor < 0) {
            sleep_ms(50);
            return false;
        }
        (void)send(*descriptor, question, strlen(question),
                   MSG_NOSIGNAL); /* else no answer comes */
    }
    if (!descriptor_wait(*descriptor, POLLIN, now_ms + 100)) {
        if (clock_ms() < *attempt_deadline_ms) {
            return false;
        }
    } else {
        char byte;
        if (read(*descriptor, &byte, 1) == 1) {
            close(*descriptor);
            *descriptor = -1;
            return true;
        }
        sleep_ms(50);
    }
    close(*descriptor);
    *descriptor = -1;
    return false;
}

/* What the user should know when the world does not come. */
static void report_nodes(const struct cluster *cluster, const struct cluster_status *status)
{
    FOR_EACH_NODE (node, cluster->members) {
        const struct node_status *about = &status->nodes[node];
        progress("  node %u: %s%s%s", node, node_state_shown(about),
                 about->reason[0] != 0 ? ": " : "", about->reason);
    }
}

static enum outcome explain_no_world(const struct cluster *cluster, unsigned timeout_s)
{
    static struct cluster_status status;
    status_collect(cluster, &status);
    report_nodes(cluster, &status);
    return outcome_fail(
        OUTCOME_TIMED_OUT,
        "the world did not answer in %u s (state: %s; world: %s%s%s); what was started keeps "
        "running; look again with: %s status %s, or wait longer with: %s start %s --timeout S",
        timeout_s, cluster_state_name(status.state), status.world_state,
        status.world_reason[0] != 0 ? ": " : "", status.world_reason, command_name(),
        cluster->shown, command_name(), cluster->shown);
}

/* Fail instead of waiting if the world is stopped, or if most nodes are down or refuse to join
 * because of their disks. */
static enum outcome check_world_may_come(const struct cluster *cluster,
                                         const struct cluster_status *status)
{
    if (status_stays_stopped(status) || status_lacks_features(cluster, status) ||
        status_lacks_address(status) || status_is_blocked(status)) {
        return status_require_world(cluster, status, "start");
    }
    if (status_needs_new_world(cluster, status)) {
        return outcome_fail(OUTCOME_FAILED,
                            "%s was created for MicroPython and has no world, which this release "
                            "cannot create; stop it, and make a new cluster: %s create NEW_DIR",
                            cluster->shown, command_name());
    }
    node_set able = 0;
    bool may_know_more = false; /* who votes, once it answers */
    FOR_EACH_NODE (node, cluster->members) {
        const struct node_status *about = &status->nodes[node];
        if (about->host_silent || (about->pid != 0 && (about->disk_state[0] == 0 ||
                                                       strcmp(about->disk_state, "ok") == 0))) {
            able |= node_set_of(node);
            may_know_more |= cluster->generation != 0 && about->pid != 0 && !about->answered;
        }
    }
    const node_set voters = status_voters(cluster, status);
    if (node_set_is_majority(able, voters) || may_know_more) {
        return OUTCOME_OK;
    }
    report_nodes(cluster, status);
    return outcome_fail(OUTCOME_NO_QUORUM,
                        "the world cannot start: only %u of %u nodes can take part, which is no "
                        "quorum; what to do: %s status %s",
                        node_set_count(able & voters), node_set_count(voters), command_name(),
                        cluster->shown);
}

/* Has any node got further? Prints where they are, now and then. */
static bool follow_nodes(const struct cluster *cluster, const struct cluster_status *status,
                         struct start_progress furthest[COMMAND_NODES_MAX + 1])
{
    bool advanced = false;
    FOR_EACH_NODE (node, cluster->members) {
        advanced = start_progress_note(&furthest[node], &status->nodes[node]) || advanced;
    }
    if (progress_is_due()) {
        report_nodes(cluster, status);
    }
    return advanced;
}

/* Could a bare-metal machine that is still in its firmware complete the quorum? */
static bool awaits_boot(const struct cluster *cluster, const struct cluster_status *status)
{
    bool may_boot = false;
    FOR_EACH_NODE (node, cluster->members) {
        may_boot |= status->nodes[node].host_silent && node_is_bare_metal(&status->nodes[node]);
    }
    return may_boot && status->leader == 0;
}

static enum outcome collect_with_latecomers(struct cluster *cluster, struct cluster_status *status)
{
    unsigned failures = 0;
    status_collect(cluster, status);
    if (!agents_have_latecomer(cluster, status)) {
        return OUTCOME_OK;
    }
    TRY(cluster_lock(cluster));
    const enum outcome outcome = agents_start_all(cluster, &interrupted, &failures);
    cluster_unlock(cluster);
    started = failures == 0 ? OUTCOME_OK : OUTCOME_DEGRADED;
    status_collect(cluster, status);
    return outcome;
}

static enum outcome wait_for_world(struct cluster *cluster, unsigned host_port, unsigned timeout_s)
{
    static struct cluster_status status;
    struct start_progress furthest[COMMAND_NODES_MAX + 1] = {0};
    const bool extends = timeout_s == START_WHILE_PROGRESS;
    const uint64_t timeout_ms = (uint64_t)(extends ? COMMAND_START_TIMEOUT_S : timeout_s) * 1000;
    const uint64_t began_ms = clock_ms();
    uint64_t deadline_ms = began_ms + timeout_ms;
    uint64_t next_look_ms = clock_ms() + 2000;
    int descriptor = -1;
    uint64_t attempt_deadline_ms = 0;
    enum outcome outcome = OUTCOME_OK;
    /* Who says nothing is answered only after a pause. MicroPython would execute any line. */
    const char *question = cluster->world_program == BOOT_WORLD_LINUX ? "system 0\n" : "";
    while (!terminal_answers(question, host_port, &descriptor, &attempt_deadline_ms)) {
        if (interrupted) {
            outcome = outcome_fail(OUTCOME_FAILED,
                                   "interrupted; what was started keeps running: look with `%s "
                                   "status %s`, end it with `%s stop %s`",
                                   command_name(), cluster->shown, command_name(), cluster->shown);
        } else if (clock_ms() >= deadline_ms) {
            outcome = explain_no_world(cluster, (unsigned)((deadline_ms - began_ms) / 1000));
        } else if (clock_ms() >= next_look_ms) {
            outcome = collect_with_latecomers(cluster, &status);
            outcome = outcome == OUTCOME_OK ? check_world_may_come(cluster, &status) : outcome;
            const bool is_booting = awaits_boot(cluster, &status) &&
                                    next_look_ms + timeout_ms < began_ms + AGENTS_BOOT_S * 1000;
            if (outcome == OUTCOME_OK && (follow_nodes(cluster, &status, furthest) || is_booting) &&
                extends) {
                deadline_ms = clock_ms() + timeout_ms;
            }
            next_look_ms = clock_ms() + 2000;
        }
        if (outcome != OUTCOME_OK) {
            break;
        }
    }
    if (descriptor >= 0) {
        close(descriptor);
    }
    const bool may_have_latecomer = started != OUTCOME_OK && placement_of(cluster)->has_agents;
    return outcome == OUTCOME_OK && may_have_latecomer ? collect_with_latecomers(cluster, &status)
                                                       : outcome;
}

/* Nodes that started together finish loading their images at nearly the same time. Wait for them,
 * so that an immediate `status` does not show a degraded cluster. */
static void wait_for_images(const struct cluster *cluster)
{
    static struct cluster_status status;
    uint64_t deadline_ms = clock_ms() + COMMAND_IMAGES_MS;
    while (!interrupted && clock_ms() < deadline_ms) {
        bool fills = false;
        status_collect(cluster, &status);
        FOR_EACH_NODE (node, cluster->members) {
            const struct node_status *about = &status.nodes[node];
            fills = fills || strcmp(about->world_state, "filling") == 0 ||
                    (about->is_spare && about->need == NEED_TIME);
        }
        if (!fills) {
            return;
        }
        sleep_ms(COMMAND_IMAGES_ASK_MS);
    }
}

/* --- The command --- */

/* Another command may be at work on the cluster by now; then the background process is its own. */
static void end_if_unused(struct cluster *cluster)
{
    if (node_ops(cluster)->none_runs(cluster) && cluster_lock(cluster) == OUTCOME_OK) {
        lifecycle_end_if_unused(cluster);
        cluster_unlock(cluster);
    }
}

enum outcome start_cluster(struct cluster *cluster, unsigned timeout_s)
{
    TRY(inner_cluster_tidy(cluster, false));
    TRY(cluster_lock(cluster));
    deadline_catch_signals(&interrupted); /* until here a signal simply ends the command */
    unsigned host_port = 0;
    started = lifecycle_start(cluster, &interrupted, &host_port);
    if (started == OUTCOME_OK || started == OUTCOME_DEGRADED) {
        forward_reopen_all(cluster);
    }
    cluster_unlock(cluster);
    if (started != OUTCOME_OK && started != OUTCOME_DEGRADED) {
        return started;
    }
    progress("waiting for the world");
    uint64_t from_ms = clock_ms();
    enum outcome outcome = wait_for_world(cluster, host_port, timeout_s);
    if (outcome != OUTCOME_OK) {
        end_if_unused(cluster);
        return outcome;
    }
    unsigned long long taken_ms = clock_ms() - from_ms;
    if (cluster->world_program == BOOT_WORLD_LINUX) {
        TRY(services_welcome(cluster));
    }
    if (!placement_of(cluster)->has_agents && cluster_size(cluster) > 1) {
        wait_for_images(cluster);
    }
    if (cluster->world_program == BOOT_WORLD_LINUX) {
        progress("the world answers after %llu ms", taken_ms);
        progress("connect with: %s shell %s", command_name(), cluster->shown);
    } else {
        progress(
            "the world answers after %llu ms; connect with: %s attach %s   (or: nc 127.0.0.1 %u)",
            taken_ms, command_name(), cluster->shown, host_port);
    }
    return started;
}

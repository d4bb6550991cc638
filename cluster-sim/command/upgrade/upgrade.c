#include "cluster-sim/command/upgrade/upgrade.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/own_files.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/history/history.h"
#include "cluster-sim/command/network/background_process.h"
#include "cluster-sim/command/nodes/kernel.h"
#include "cluster-sim/command/nodes/lifecycle.h"
#include "cluster-sim/command/nodes/node_ops.h"
#include "cluster-sim/command/nodes/operation.h"
#include "cluster-sim/command/nodes/release.h"
#include "cluster-sim/command/nodes/rolling.h"
#include "cluster-sim/command/nodes/status/status.h"
#include "cluster-sim/command/state/placement.h"
#include "cluster-sim/command/upgrade/upgrade_metal.h"
#include "cluster-sim/command/upgrade/upgrade_restart.h"
#include "cluster-sim/command/upgrade/upgrade_world.h"
#include "include/release.h"

static const struct command_option to_option = {
    "--to", "KERNEL",
    .help = "another kernel, of this release or the previous one; DIR/kernel.before is the one "
            "from before the last upgrade",
    .fallback = "this command's kernel"};
static const struct command_option finalize_option = {
    "--finalize", .refused =
                      "it was removed, as each node now finalizes its own disk; run `upgrade` "
                      "without it, and see \"Removals\" in CHANGELOG.md"};

#define KERNEL_NEXT "kernel.next"
#define KERNEL_BEFORE "kernel.before"
#define KERNEL_SPARE "kernel.spare"

static struct cluster_status status;
static char options[PATH_MAX + sizeof " --to "]; /* that finish it from any directory */

/* Is KERNEL_BEFORE the target? Then it must stay until all nodes run it, so that the command can be
 * repeated, and KERNEL_SPARE is the way back. Otherwise KERNEL_SPARE is the previous KERNEL_BEFORE,
 * which returns if the upgrade changes no node. */
static bool is_undo;

static const char *previous_kernel_path(void)
{
    return is_undo ? KERNEL_SPARE : KERNEL_BEFORE;
}

/* --- One node --- */

static bool runs(const struct cluster *cluster, unsigned node, const char *kernel)
{
    char path[PATH_MAX];
    if (status.nodes[node].kernel.hash[0] != 0) {
        return kernel_has_hash(kernel, status.nodes[node].kernel.hash);
    }
    return node_ops(cluster)->find_kernel(&status, node, path) && kernel_same(path, kernel);
}

static bool is_changed(const struct rolling *rolling, unsigned node)
{
    return node_is_bare_metal(&status.nodes[node])
               ? upgrade_metal_is_changed(rolling, node)
               : runs(rolling->cluster, node, rolling->cluster->kernel);
}

/* Also to a node that was down anyway. */
static enum outcome give_kernel(const struct rolling *rolling, unsigned node, bool planned)
{
    (void)planned;
    return node_is_bare_metal(&status.nodes[node])
               ? upgrade_metal_prepare(rolling, node)
               : node_ops(rolling->cluster)->give_kernel(rolling->cluster, node);
}

/* All nodes on their way to `kernel`. */
static struct rolling change_to(struct cluster *cluster, const char *kernel)
{
    cluster->kernel = kernel;
    upgrade_metal_begin(cluster);
    return (struct rolling){.cluster = cluster,
                            .status = &status,
                            .verb = "upgrade",
                            .options = options,
                            .is_changed = is_changed,
                            .before_stop = upgrade_metal_before_stop,
                            .prepare = give_kernel,
                            .observe = upgrade_metal_observe};
}

/* --- The whole way --- */

static bool would_go_online(const struct cluster *cluster, const char *kernel)
{
    return placement_of(cluster)->has_agents && cluster->hosts.reach == HOSTS_OFFLINE &&
           kernel_lacks_offline(kernel);
}

static bool would_refuse_roster(const struct cluster *cluster, const char *kernel)
{
    return cluster_witnesses(cluster) != 0 && kernel_is_before(kernel, RELEASE_WITH_WITNESS);
}

static bool may_return_to(const struct cluster *cluster, const char *kernel)
{
    return access(kernel, R_OK) == 0 && !kernel_is_before(kernel, RELEASE_PREVIOUS_TEXT) &&
           !would_go_online(cluster, kernel) && !would_refuse_roster(cluster, kernel);
}

/* Keep what the nodes run that do not have the new kernel yet: the way back. */
static enum outcome keep_previous_kernel(const struct cluster *cluster)
{
    char path[PATH_MAX];
    bool unknown = false;
    if (!is_undo) {
        unlink(KERNEL_SPARE);
        if (access(KERNEL_BEFORE, R_OK) == 0 &&
            kernel_keep(cluster, KERNEL_BEFORE, KERNEL_SPARE) != OUTCOME_OK) {
            return OUTCOME_FAILED;
        }
    }
    FOR_EACH_NODE (node, cluster->members) {
        if (status.nodes[node].pid == 0 || runs(cluster, node, KERNEL_NEXT)) {
            continue;
        }
        if (node_ops(cluster)->find_kernel(&status, node, path)) {
            return kernel_keep(cluster, path, previous_kernel_path());
        }
        unknown = true;
    }
    if (unknown) {
        unlink(previous_kernel_path());
        progress("the kernel that the nodes run is no longer there, so they cannot go back to it");
    }
    return OUTCOME_OK;
}

static bool all_run_previous(const struct cluster *cluster)
{
    FOR_EACH_NODE (node, cluster->members) {
        if (!runs(cluster, node, previous_kernel_path())) {
            return false;
        }
    }
    return true;
}

/* After the nodes have changed or failed to: see `is_undo`. */
static void settle_spare(bool is_done, bool is_unchanged)
{
    if (is_undo && !is_done && !is_unchanged) {
        return; /* for the command that finishes it */
    }
    if (is_undo ? is_done : is_unchanged) {
        (void)rename(KERNEL_SPARE, KERNEL_BEFORE);
    }
    unlink(KERNEL_SPARE);
}

/* With this node down, no other can restart. */
static enum outcome fail_silent(const struct cluster *cluster, unsigned node)
{
    return outcome_fail(OUTCOME_DEGRADED,
                        "not upgraded: node %u does not answer under the new kernel; reset its "
                        "machine, and it boots the previous one; then return any other nodes to "
                        "that: %s upgrade %s --to %s/%s",
                        node, command_name(), cluster->shown, cluster->shown,
                        previous_kernel_path());
}

static enum outcome go_back(struct cluster *cluster, const struct rolling *failed)
{
    unsigned node = failed->blamed;
    const bool is_metal = node_is_bare_metal(&status.nodes[node]);
    if (is_metal) {
        status_collect(cluster, &status); /* its start may have taken minutes */
    }
    bool down = status.nodes[node].pid == 0;
    if (failed->starts[node] == 0 && (down || !runs(cluster, node, KERNEL_NEXT))) {
        return outcome_fail(OUTCOME_DEGRADED,
                            "upgrade stopped: it needs all nodes healthy, and node %u is not: %s; "
                            "look at: %s status %s",
                            node, failed->reason, command_name(), cluster->shown);
    }
    if (is_metal && status.nodes[node].host_silent) {
        return fail_silent(cluster, node);
    }
    if (!may_return_to(cluster, previous_kernel_path()) ||
        !upgrade_metal_may_run(failed, previous_kernel_path())) {
        return outcome_fail(OUTCOME_DEGRADED,
                            "node %u is unhealthy under the new kernel: %s; the others keep "
                            "running; look at: %s status %s",
                            node, failed->reason, command_name(), cluster->shown);
    }
    progress("node %u is unhealthy under the new kernel: %s; rolling back to the previous one",
             node, failed->reason);
    struct rolling back = change_to(cluster, previous_kernel_path());
    const bool has_fallen_back = is_metal && !runs(cluster, node, KERNEL_NEXT);
    enum outcome outcome =
        down || has_fallen_back ? OUTCOME_OK : lifecycle_node_stop(cluster, node);
    /* If the only node failed to start, the background process has ended, too. */
    if (outcome == OUTCOME_OK && node_ops(cluster)->none_runs(cluster)) {
        outcome = lifecycle_node_start(cluster, node);
    }
    if (outcome == OUTCOME_OK) {
        outcome = rolling_run(&back);
    }
    if (outcome == OUTCOME_OK) {
        return outcome_fail(OUTCOME_FAILED,
                            "not upgraded: node %u was unhealthy under the new kernel: %s; all "
                            "nodes run what they ran before; read: %s log %s %u",
                            node, failed->reason, command_name(), cluster->shown, node);
    }
    return back.blamed == 0
               ? outcome
               : outcome_fail(OUTCOME_DEGRADED,
                              "node %u is unhealthy under the previous kernel, too: %s; look at: "
                              "%s status %s",
                              back.blamed, back.reason, command_name(), cluster->shown);
}

static void report_done(const struct cluster *cluster, bool changed)
{
    const char *release = status.nodes[cluster_first_node(cluster)].release;
    if (!changed) {
        printf("nothing to do: all nodes run this kernel already, release %s\n", release);
        return;
    }
    printf("all nodes run release %s\n", release);
    if (may_return_to(cluster, KERNEL_BEFORE)) {
        progress("to go back: %s upgrade %s --to %s/" KERNEL_BEFORE, command_name(), cluster->shown,
                 cluster->shown);
    }
}

static enum outcome check_kernel(const struct cluster *cluster, const char *path)
{
    TRY(kernel_check_named(path));
    if (would_go_online(cluster, KERNEL_NEXT)) {
        return outcome_fail(OUTCOME_FAILED,
                            "upgrade refused: releases before 0.18 cannot keep a clone offline; "
                            "nothing was changed; to connect it: %s network set %s --online",
                            command_name(), cluster->shown);
    }
    if (would_refuse_roster(cluster, KERNEL_NEXT)) {
        return outcome_fail(OUTCOME_FAILED,
                            "upgrade refused: releases before " RELEASE_WITH_WITNESS " have no "
                            "witness; nothing was changed; first: %s node set %s %u --lead avoid",
                            command_name(), cluster->shown,
                            node_set_next(cluster_witnesses(cluster), 0));
    }
    return OUTCOME_OK;
}

/* A workstation with an older command must not downgrade the nodes unasked. */
static enum outcome check_not_older(const struct cluster *cluster, const char *kernel)
{
    FOR_EACH_NODE (node, cluster->members) {
        const char *release = status.nodes[node].release;
        if (strverscmp(release, RELEASE_TEXT) > 0 && kernel_may_be_release(kernel, RELEASE_TEXT)) {
            return outcome_fail(OUTCOME_FAILED,
                                "upgrade refused: node %u runs release %s, and this command is of "
                                "the older release " RELEASE_TEXT "; install the newer one here; "
                                "to downgrade on purpose: %s upgrade %s --to %s",
                                node, release, command_name(), cluster->shown, kernel);
        }
    }
    return OUTCOME_OK;
}

static enum outcome change_nodes(struct rolling *change)
{
    const struct cluster *cluster = change->cluster;
    if (status.state == CLUSTER_STOPPED || release_find_old_nodes(cluster, &status) != 0) {
        TRY(upgrade_restart_nodes(change));
        return rolling_run(change);
    }
    TRY(upgrade_restart_background(cluster));
    const bool has_work = rolling_next(change) != 0;
    if (has_work && status.leader != 0) {
        history_keep_upgrade_undo(cluster);
    } else if (has_work) {
        progress("no restore point is kept before this upgrade: no node leads");
    }
    return rolling_run(change);
}

static enum outcome upgrade(struct cluster *cluster, const char *named)
{
    char path[PATH_MAX];
    if (named == NULL) {
        TRY(own_file_find(OWN_FILE_KERNEL, path));
        TRY(check_not_older(cluster, path));
    } else if (!cluster_resolve(cluster, named, path)) {
        return outcome_fail(OUTCOME_USAGE, "the name of the kernel is too long");
    }
    TRY(kernel_keep(cluster, path, KERNEL_NEXT)); /* it may be rebuilt meanwhile */
    struct rolling change = change_to(cluster, KERNEL_NEXT);
    TRY(check_kernel(cluster, path));
    TRY(upgrade_metal_check(&change, named != NULL));
    is_undo = named != NULL && file_is_same(path, KERNEL_BEFORE);
    TRY(release_find_old_nodes(cluster, &status) == 0 ? keep_previous_kernel(cluster) : OUTCOME_OK);
    bool changed = status.state != CLUSTER_OK || rolling_next(&change) != 0;
    FOR_EACH_NODE (node, cluster->members) {
        changed |= status.nodes[node].kernel.is_trial;
    }
    enum outcome outcome = change_nodes(&change);
    if (change.blamed != 0) {
        outcome = go_back(cluster, &change);
    }
    if (outcome != OUTCOME_OK) {
        status_collect(cluster, &status); /* a node may have rebooted since */
    }
    const bool is_unchanged = outcome != OUTCOME_OK && all_run_previous(cluster);
    settle_spare(outcome == OUTCOME_OK, is_unchanged);
    if (outcome == OUTCOME_OK) {
        TRY(upgrade_metal_finish(&change));
        report_done(cluster, changed);
        /* If the world refuses the new code, a repetition cannot finish that either. */
        outcome = cluster->world_program == BOOT_WORLD_LINUX ? upgrade_world(cluster, &status)
                                                             : OUTCOME_OK;
    } else if (!is_unchanged) {
        return outcome;
    }
    TRY(operation_done(cluster, "upgrade"));
    return outcome;
}

enum outcome upgrade_cluster(struct cluster *cluster, const char *named)
{
    if (named != NULL) {
        char path[PATH_MAX], word[PATH_MAX];
        text_shell_word(word, sizeof word, cluster_resolve(cluster, named, path) ? path : named);
        (void)snprintf(options, sizeof options, " --to %s", word);
        TRY(operation_claim_repair(cluster, "upgrade")); /* it may be a rollback */
    }
    TRY(background_process_prepare(cluster));
    status_collect(cluster, &status);
    TRY(release_require_agents(cluster, "upgrade"));
    const bool has_old_nodes = release_find_old_nodes(cluster, &status) != 0;
    /* Until they are upgraded, no other unfinished change can be finished. */
    TRY(has_old_nodes ? operation_claim_repair(cluster, "upgrade") : OUTCOME_OK);
    const bool may_be_stopped =
        has_old_nodes || operation_is_unfinished(cluster, cluster->members, OPERATION_UPGRADE);
    TRY(rolling_begin(cluster, &status, "upgrade", may_be_stopped ? NULL : "first start it"));
    const enum outcome outcome = upgrade(cluster, named);
    unlink(KERNEL_NEXT);
    cluster->kernel = NULL;
    return outcome;
}

static enum outcome run_upgrade(struct cluster *cluster, const struct arguments *arguments)
{
    return upgrade_cluster(cluster, arguments_option(arguments, &to_option));
}

const struct command cmd_upgrade = {
    .name = "upgrade",
    .form = "DIR [OPTIONS]",
    .summary = "upgrade a running cluster to this command's release",
    .details =
        "Restarts one node at a time, then updates the world's code. Programs keep running "
        "and connections stay open. If it is interrupted, run it again. On hosts, install "
        "the new package there first. Nodes before release " RELEASE_PREVIOUS_TEXT " all restart "
        "at once: programs continue, but connections may end.",
    .options = {&to_option, &finalize_option},
    .example = "upgrade demo",
    .refresh = REFRESH_ALWAYS,
    .with = run_upgrade,
};

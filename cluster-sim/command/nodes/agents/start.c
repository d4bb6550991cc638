/* Starts nodes through their agents. A bare-metal node may need its first disk before that
 * (first_disk.h), and may reboot to start. */
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/progress.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/disks/bundle.h"
#include "cluster-sim/command/nodes/agents/agents.h"
#include "cluster-sim/command/nodes/agents/first_disk.h"

enum { LOOK_MS = 50, METAL_LOOK_MS = 250 };

static struct cluster_status status;
static bool was_missed[COMMAND_NODES_MAX + 1]; /* by the last agents_start_all */
static const volatile sig_atomic_t never, *interrupted = &never, *skips_boot = &never;

void agents_skip_boot_on(const volatile sig_atomic_t *flag)
{
    skips_boot = flag;
}

/* --- Waiting --- */

static enum outcome look_again(const struct cluster *cluster, unsigned node)
{
    if (*interrupted) {
        return outcome_fail(OUTCOME_FAILED, "interrupted; to finish: %s start %s", command_name(),
                            cluster->shown);
    }
    sleep_ms(node_is_bare_metal(&status.nodes[node]) ? METAL_LOOK_MS : LOOK_MS);
    agents_collect(cluster, &status);
    return OUTCOME_OK;
}

/* Until the node runs, or, without `through_boot`, until its machine has begun to reboot. */
static enum outcome await_running(const struct cluster *cluster, unsigned node, bool through_boot)
{
    const struct node_status *about = &status.nodes[node];
    const uint64_t began_ms = clock_ms();
    uint64_t booted_ms = began_ms;
    agents_collect(cluster, &status);
    while (about->pid == 0) {
        const bool is_booting = about->host_silent && node_is_bare_metal(about);
        const uint64_t now_ms = clock_ms();
        const unsigned waited_s = (unsigned)((now_ms - began_ms) / 1000);
        if (is_booting && (!through_boot || *skips_boot)) {
            break;
        }
        booted_ms = is_booting ? now_ms : booted_ms;
        if (now_ms >= booted_ms + COMMAND_SPAWN_DEADLINE_MS || waited_s >= AGENTS_BOOT_S) {
            return outcome_fail(OUTCOME_TIMED_OUT, "node %u has not started in %u s: %s%s", node,
                                waited_s, about->absence,
                                is_booting ? "; look at the machine's screen" : "");
        }
        if (is_booting && progress_is_due()) {
            progress("waiting for the machine of node %u to boot (%u s of at most %d)", node,
                     waited_s, AGENTS_BOOT_S);
        }
        TRY(look_again(cluster, node));
    }
    return OUTCOME_OK;
}

/* A built-in agent copies a bundle into place after its reply to `bundle take`. */
static enum outcome await_copy(const struct cluster *cluster, unsigned node)
{
    const struct node_status *about = &status.nodes[node];
    uint64_t left_mib = UINT64_MAX, advanced_ms = clock_ms();
    agents_collect(cluster, &status);
    while (about->host_silent || about->bundle_left_mib > 0) {
        if (!about->host_silent && about->bundle_left_mib != left_mib) {
            left_mib = about->bundle_left_mib;
            advanced_ms = clock_ms();
        }
        if (clock_ms() > advanced_ms + COMMAND_START_TIMEOUT_S * 1000) {
            break;
        }
        if (!about->host_silent && progress_is_due()) {
            progress("node %u writes its disk: %llu MiB left", node, (unsigned long long)left_mib);
        }
        TRY(look_again(cluster, node));
    }
    if (about->host_silent || about->bundle_waits || about->awaits_first_disk) {
        return outcome_fail(OUTCOME_FAILED,
                            "node %u has not finished writing its disk; %s still has the data; see "
                            "why: %s log %s %u; try again: %s start %s",
                            node, cluster->shown, command_name(), cluster->shown, node,
                            command_name(), cluster->shown);
    }
    return OUTCOME_OK;
}

/* --- One node --- */

/* The directory records whether a staged bundle is to be installed or dropped. */
static enum outcome settle_bundle(const struct cluster *cluster, unsigned node)
{
    if (bundle_node_is_known(node)) {
        return agents_send_to_node(cluster, node, "bundle drop");
    }
    TRY(agents_send_to_node(cluster, node, "bundle take"));
    if (!node_is_bare_metal(&status.nodes[node])) {
        return OUTCOME_OK;
    }
    TRY(await_copy(cluster, node));
    return bundle_node_is_known(node)
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_FAILED,
                              "node %u stays down until %s has recorded that it got its first "
                              "disk; try again: %s start %s",
                              node, cluster->shown, command_name(), cluster->shown);
}

/* An agent answers BUSY while it has a staged bundle. */
static enum outcome start_after_bundle(const struct cluster *cluster, unsigned node)
{
    TRY(settle_bundle(cluster, node));
    return agents_send_to_node(cluster, node, "start");
}

enum outcome agents_start_node(const struct cluster *cluster, unsigned node)
{
    agents_collect(cluster, &status);
    TRY(status.nodes[node].bundle_waits ? start_after_bundle(cluster, node)
                                        : agents_send_to_node(cluster, node, "start"));
    return await_running(cluster, node, true);
}

/* --- All nodes --- */

static bool awaits_first_disks(const struct cluster *cluster)
{
    bool awaits = false;
    FOR_EACH_NODE (node, cluster->members) {
        awaits |= status.nodes[node].awaits_first_disk;
    }
    return awaits;
}

/* Only running nodes report whether the cluster has run, so this comes after their start. */
static enum outcome give_first_disks(const struct cluster *cluster)
{
    bool skipped[COMMAND_NODES_MAX + 1] = {false};
    status_collect(cluster, &status);
    if (!first_disk_is_due(cluster, &status)) {
        if (awaits_first_disks(cluster)) {
            progress("blank disks get the world once all machines answer, as a silent one might "
                     "have a newer world; switch them all on");
        }
        return OUTCOME_OK;
    }
    TRY(agents_require_current(cluster, &status, "start", false));
    FOR_EACH_NODE (node, cluster->members) {
        skipped[node] = !status.nodes[node].awaits_first_disk;
        if (!skipped[node]) {
            progress("node %u has a blank disk; sending it the world", node);
            TRY(agents_send_to_node(cluster, node, "stop"));
        }
    }
    const enum outcome sent = agents_give_bundles(cluster, ".", skipped);
    if (sent != OUTCOME_OK) {
        enum status replies[COMMAND_NODES_MAX + 1];
        (void)agents_send_to_all(cluster, "start", replies); /* as they were */
        return sent;
    }
    FOR_EACH_NODE (node, cluster->members) {
        TRY(skipped[node] ? OUTCOME_OK : settle_bundle(cluster, node));
    }
    FOR_EACH_NODE (node, cluster->members) {
        TRY(skipped[node] ? OUTCOME_OK : agents_send_to_node(cluster, node, "start"));
    }
    FOR_EACH_NODE (node, cluster->members) {
        TRY(skipped[node] ? OUTCOME_OK : await_running(cluster, node, false));
    }
    return OUTCOME_OK;
}

enum outcome agents_start_all(const struct cluster *cluster, const volatile sig_atomic_t *flag,
                              unsigned *failures)
{
    enum status replies[COMMAND_NODES_MAX + 1];
    interrupted = flag != NULL ? flag : &never;
    agents_collect(cluster, &status);
    FOR_EACH_NODE (node, cluster->members) {
        /* A start would queue behind that copy, and run before the node is recorded as seen. */
        TRY(status.nodes[node].bundle_left_mib > 0 ? await_copy(cluster, node) : OUTCOME_OK);
    }
    const bool has_blank_disks = awaits_first_disks(cluster);
    *failures = agents_send_to_all(cluster, "start", replies);
    FOR_EACH_NODE (node, cluster->members) {
        if (*interrupted) {
            break;
        }
        was_missed[node] = replies[node] != STATUS_OK && status.nodes[node].host_silent;
    }
    FOR_EACH_NODE (node, cluster->members) {
        if (*interrupted) {
            break;
        }
        if (replies[node] == STATUS_BUSY && start_after_bundle(cluster, node) == OUTCOME_OK) {
            replies[node] = STATUS_OK;
            *failures -= 1;
        }
    }
    FOR_EACH_NODE (node, cluster->members) {
        if (*interrupted) {
            break;
        }
        if (replies[node] == STATUS_OK &&
            (has_blank_disks || node_is_bare_metal(&status.nodes[node]))) {
            *failures += await_running(cluster, node, has_blank_disks) != OUTCOME_OK;
        }
    }
    return has_blank_disks && !*interrupted ? give_first_disks(cluster) : OUTCOME_OK;
}

bool agents_have_latecomer(const struct cluster *cluster, const struct cluster_status *now)
{
    FOR_EACH_NODE (node, cluster->members) {
        const struct node_status *about = &now->nodes[node];
        if (was_missed[node] && node_is_bare_metal(about) && !about->host_silent) {
            return true;
        }
    }
    return first_disk_is_due(cluster, now);
}

#include "cluster-sim/command/upgrade/upgrade_metal.h"

#include <stdio.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/progress.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/disks/bundle.h"
#include "cluster-sim/command/network/node_request.h"
#include "cluster-sim/command/nodes/agents/agents.h"
#include "cluster-sim/command/nodes/kernel.h"

enum { LOOK_MS = 250, EXTEND_MS = 30000 };

static struct background_call call;
static char target[KERNEL_HASH_TEXT_BYTES];
static bool is_given[COMMAND_NODES_MAX + 1]; /* in this change */

void upgrade_metal_begin(const struct cluster *cluster)
{
    kernel_hash(cluster->kernel, target);
    memset(is_given, 0, sizeof is_given);
}

/* A kernel on trial that cannot find its disk still reports its slot. */
static bool is_installed(const struct node_status *about)
{
    return about->kernel.hash[0] != 0 ||
           (about->host_silent && about->machine == MACHINE_INSTALLED);
}

static bool is_medium(const struct node_status *about)
{
    return node_is_bare_metal(about) && !is_installed(about);
}

static bool runs_target(const struct node_status *about)
{
    return strcmp(about->kernel.hash, target) == 0;
}

bool upgrade_metal_is_changed(const struct rolling *rolling, unsigned node)
{
    const struct node_status *about = &rolling->status->nodes[node];
    return is_medium(about) || runs_target(about);
}

/* --- Before anything changes --- */

/* It reports only its release. */
static enum outcome check_medium(const struct cluster *cluster, const struct node_status *about,
                                 unsigned node, bool is_named)
{
    char kept[NODE_PATH_BYTES];
    if (!about->answered) {
        return outcome_fail(OUTCOME_FAILED,
                            "upgrade refused: node %u boots from its own ISO, and must run to "
                            "report its release; nothing was changed; look at: %s status %s",
                            node, command_name(), cluster->shown);
    }
    if (!kernel_may_be_release(cluster->kernel, about->release) ||
        (is_named && !kernel_same(cluster->kernel, node_path(kept, node, "kernel.elf")))) {
        return outcome_fail(OUTCOME_FAILED,
                            "upgrade refused: node %u boots from its own ISO, whose kernel cannot "
                            "be replaced over the network; nothing was changed; with the command "
                            "of the wanted release, write a new one (%s image %s %u --iso FILE), "
                            "boot the node from it, and then run: %s upgrade %s",
                            node, command_name(), cluster->shown, node, command_name(),
                            cluster->shown);
    }
    progress("node %u keeps the kernel of its own ISO, which is of release %s, too", node,
             about->release);
    return OUTCOME_OK;
}

static enum outcome check_installed(const struct cluster *cluster, const struct node_status *about,
                                    unsigned node)
{
    const char *obstacle = kernel_slot_obstacle(cluster->kernel);
    if (obstacle != NULL) {
        return outcome_fail(OUTCOME_FAILED,
                            "upgrade refused: node %u is installed on bare metal, and that kernel "
                            "%s; nothing was changed; name another one with --to",
                            node, obstacle);
    }
    if (strcmp(about->kernel.failed, target) == 0) {
        progress("node %u fell back from this kernel before; trying it again", node);
    }
    if (!runs_target(about) && strcmp(about->kernel.watchdog, "none") == 0) {
        progress("warning: node %u has no watchdog; if the new kernel hangs, reset the machine, "
                 "and it boots the previous one",
                 node);
    }
    return OUTCOME_OK;
}

enum outcome upgrade_metal_check(const struct rolling *rolling, bool is_named)
{
    FOR_EACH_NODE (node, rolling->cluster->members) {
        const struct node_status *about = &rolling->status->nodes[node];
        if (is_installed(about)) {
            TRY(check_installed(rolling->cluster, about, node));
        } else if (is_medium(about)) {
            TRY(check_medium(rolling->cluster, about, node, is_named));
        }
    }
    return OUTCOME_OK;
}

bool upgrade_metal_may_run(const struct rolling *rolling, const char *kernel)
{
    FOR_EACH_NODE (node, rolling->cluster->members) {
        if (is_installed(&rolling->status->nodes[node])) {
            return kernel_slot_obstacle(kernel) == NULL;
        }
    }
    return true;
}

/* --- Giving the kernel --- */

static enum outcome give(const struct cluster *cluster, unsigned node)
{
    TRY(agents_give_kernel(cluster, node, cluster->kernel));
    is_given[node] = true;
    return OUTCOME_OK;
}

/* So the node is down only for its reboot, and not at all if the upload fails. */
enum outcome upgrade_metal_before_stop(const struct rolling *rolling, unsigned node)
{
    const struct node_status *about = &rolling->status->nodes[node];
    return is_installed(about) && !about->kernel.is_trial ? give(rolling->cluster, node)
                                                          : OUTCOME_OK;
}

static enum outcome reject_trial(const struct rolling *rolling, unsigned node)
{
    const struct node_status *about = &rolling->status->nodes[node];
    const uint64_t deadline_ms = clock_ms() + AGENTS_BOOT_S * 1000;
    TRY(agents_send_to_node(rolling->cluster, node, "kernel drop"));
    while (about->host_silent || about->kernel.is_trial) {
        if (clock_ms() > deadline_ms || rolling_is_interrupted()) {
            return outcome_fail(OUTCOME_TIMED_OUT, "node %u has not booted its previous kernel yet",
                                node);
        }
        if (progress_is_due()) {
            progress("waiting for node %u to boot its previous kernel", node);
        }
        sleep_ms(LOOK_MS);
        status_collect(rolling->cluster, rolling->status);
    }
    return OUTCOME_OK;
}

enum outcome upgrade_metal_prepare(const struct rolling *rolling, unsigned node)
{
    const struct node_status *about = &rolling->status->nodes[node];
    if (!is_installed(about) || is_given[node]) {
        return OUTCOME_OK;
    }
    if (about->kernel.is_trial && !runs_target(about)) {
        TRY(reject_trial(rolling, node));
    }
    if (!runs_target(about)) {
        return give(rolling->cluster, node);
    }
    return about->kernel.next[0] != 0 ? agents_send_to_node(rolling->cluster, node, "kernel drop")
                                      : OUTCOME_OK;
}

/* --- After the boot --- */

/* The copy comes last, so that the next upgrade finishes an interrupted update. */
static enum outcome update_files(const struct cluster *cluster, unsigned node)
{
    char kept[NODE_PATH_BYTES];
    if (kernel_same(cluster->kernel, node_path(kept, node, "kernel.elf"))) {
        return OUTCOME_OK;
    }
    if (bundle_write(cluster, node, cluster->kernel) != 0) {
        progress("the bundle of node %u keeps the kernel that it had", node);
    }
    return kernel_keep(cluster, cluster->kernel, kept);
}

/* A failure is not final: the node may not be ready, or may have hung just now. */
static void confirm(struct node_status *about, unsigned node)
{
    if (node_request(&call, node, COMMAND_AGENT_END_MS, "agent kernel confirm %s", target) ==
        STATUS_OK) {
        about->kernel.is_trial = false;
    } else {
        about->need = NEED_LOOK;
        (void)snprintf(about->reason, sizeof about->reason, "its kernel is not confirmed: %.250s",
                       call.sentence);
    }
}

/* A long catch-up must not end the trial. The command's own wait is bounded. */
static void extend_trial(unsigned node)
{
    static uint64_t due_ms[COMMAND_NODES_MAX + 1];
    if (clock_ms() >= due_ms[node] && node_request(&call, node, COMMAND_MANAGEMENT_DEADLINE_MS,
                                                   "agent kernel extend") == STATUS_OK) {
        due_ms[node] = clock_ms() + EXTEND_MS;
    }
}

static enum outcome blame_fallback(struct rolling *rolling, unsigned node)
{
    rolling->blamed = node;
    text_copy(rolling->reason, sizeof rolling->reason,
              "it hung, crashed or did not boot, and fell back to its previous kernel");
    return OUTCOME_DEGRADED;
}

enum outcome upgrade_metal_observe(struct rolling *rolling, bool is_healthy)
{
    FOR_EACH_NODE (node, rolling->cluster->members) {
        struct node_status *about = &rolling->status->nodes[node];
        if (runs_target(about)) {
            if (is_healthy && about->kernel.is_trial) {
                confirm(about, node);
            } else if (about->kernel.is_trial) {
                extend_trial(node);
            }
            TRY(is_healthy && !about->kernel.is_trial ? update_files(rolling->cluster, node)
                                                      : OUTCOME_OK);
        } else if (is_given[node] && !about->host_silent && about->kernel.next[0] == 0) {
            return blame_fallback(rolling, node);
        }
    }
    return OUTCOME_OK;
}

enum outcome upgrade_metal_finish(const struct rolling *rolling)
{
    FOR_EACH_NODE (node, rolling->cluster->members) {
        const struct node_status *about = &rolling->status->nodes[node];
        if (is_medium(about)) {
            TRY(update_files(rolling->cluster, node));
        } else if (about->kernel.next[0] != 0 || about->kernel.failed[0] != 0) {
            TRY(agents_send_to_node(rolling->cluster, node, "kernel drop"));
        }
    }
    return OUTCOME_OK;
}

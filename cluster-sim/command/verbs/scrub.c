#include "cluster-sim/command/verbs/scrub.h"

#include <stdio.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/progress.h"
#include "cluster-sim/command/nodes/status.h"

enum { LOOK_MS = 200, STALL_MS = 120000 };

/* One node's pass over its disk. */
struct pass {
    enum { PASS_FAILED, PASS_RUNNING, PASS_CLEAN } state;
    struct node_store before, last;
    uint64_t boot;
    uint64_t advanced_ms;
};

static struct pass begin_pass(unsigned number, const struct node_status *node)
{
    static struct background_call call;
    struct pass pass = {
        .state = PASS_FAILED, .before = node->store, .boot = node->boot, .advanced_ms = clock_ms()};
    if (!node->store.has_store) {
        printf("node %u: not scrubbed: %s\n", number,
               node->reason[0] != 0 ? node->reason : "that needs release 0.7; upgrade it first");
    } else if (background_request(&call, COMMAND_MANAGEMENT_DEADLINE_MS + COMMAND_AGENT_MARGIN_MS,
                                  "manage %u %d scrub", number,
                                  COMMAND_MANAGEMENT_DEADLINE_MS) != STATUS_OK) {
        printf("node %u: not scrubbed: %s\n", number, call.sentence);
    } else {
        pass.state = PASS_RUNNING;
    }
    return pass;
}

static void follow_pass(struct pass *pass, unsigned number, const struct node_status *node)
{
    const struct node_store *now = &node->store;
    const bool is_gone = node->answered
                             ? node->boot != pass->boot || strcmp(node->disk_state, "ok") != 0
                             : node->pid == 0 && !node->host_silent;
    if (now->has_store && now->scrub_done != pass->last.scrub_done) {
        pass->last = *now;
        pass->advanced_ms = clock_ms();
    }
    if (is_gone || clock_ms() > pass->advanced_ms + STALL_MS) {
        printf("node %u: its scrub did not finish: %s\n", number,
               node->reason[0] != 0 ? node->reason
               : is_gone            ? "it has restarted"
                                    : "it makes no progress");
        pass->state = PASS_FAILED;
    } else if (now->has_store && now->scrubbing == 0) {
        printf("node %u: scrubbed; blocks repaired: %llu, lost: %llu\n", number,
               (unsigned long long)(now->repaired - pass->before.repaired),
               (unsigned long long)now->lost);
        pass->state = now->lost == 0 ? PASS_CLEAN : PASS_FAILED;
    }
}

enum outcome scrub_cluster(const struct cluster *cluster)
{
    static struct cluster_status status;
    struct pass passes[COMMAND_NODES_MAX + 1] = {0};
    enum outcome outcome = status_await_world(cluster, &status, "scrub", 0);
    if (outcome != OUTCOME_OK) {
        return outcome;
    }
    for (unsigned node = 1; node <= cluster->nodes; node++) {
        passes[node] = begin_pass(node, &status.nodes[node]);
    }
    struct progress_meter meter = progress_begin("scrubbing", 0);
    unsigned running, failed;
    do {
        sleep_ms(LOOK_MS);
        status_collect(cluster, &status);
        running = failed = 0;
        meter.bytes = meter.bytes_done = 0;
        for (unsigned node = 1; node <= cluster->nodes; node++) {
            struct pass *pass = &passes[node];
            if (pass->state == PASS_RUNNING) {
                follow_pass(pass, node, &status.nodes[node]);
            }
            if (pass->state == PASS_RUNNING) {
                running++;
                meter.bytes += pass->last.scrub_blocks * DISK_BLOCK_BYTES;
                meter.bytes_done += pass->last.scrub_done * DISK_BLOCK_BYTES;
            }
            failed += pass->state == PASS_FAILED;
        }
        (void)fflush(stdout);
        progress_add(&meter, 0);
    } while (running > 0);
    return failed == 0
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_DEGRADED,
                              "%u of %u disks are not known to be whole; look at: %s events %s",
                              failed, cluster->nodes, command_name(), cluster->shown);
}

#include "cluster-sim/command/nodes/lifecycle.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/disks/bundle.h"
#include "cluster-sim/command/network/background_call.h"
#include "cluster-sim/command/network/background_process.h"
#include "cluster-sim/command/nodes/agents.h"
#include "cluster-sim/command/nodes/create.h"
#include "cluster-sim/command/nodes/guard.h"
#include "cluster-sim/command/nodes/qemu.h"
#include "cluster-sim/command/state/files.h"
#include "cluster-sim/command/state/ssh_keys.h"

/* --- The background process --- */

static unsigned count_running(const struct cluster *cluster)
{
    unsigned running = 0;
    for (unsigned node = 1; node <= cluster->nodes; node++) {
        running += qemu_running(node, NULL);
    }
    return running;
}

/* Does nothing of the cluster run but the background process? Then that ends too. */
static void end_switch_without_nodes(const struct cluster *cluster)
{
    if (!cluster_on_hosts(cluster) && count_running(cluster) == 0 && !background_process_end()) {
        progress("the background process of %s does not end", cluster->shown);
    }
}

/* --- Commands --- */

/* All nodes tell the world the same keys for ssh, so they get them only while none runs. */
static void complete_keys(const struct cluster *cluster)
{
    if (count_running(cluster) == 0) {
        ssh_keys_complete(cluster);
    }
}

/* Start the node unless it runs, and its guard likewise if it has one. */
static enum outcome start_node(const struct cluster *cluster, unsigned node, bool *for_all)
{
    enum outcome outcome = qemu_start(cluster, node, for_all);
    return outcome == OUTCOME_OK && guard_is_wired(node) ? guard_start(cluster, node) : outcome;
}

/* Start every node that is down. One that cannot start does not keep the others from it, as long as a majority can run. */
static enum outcome start_nodes(const struct cluster *cluster, const volatile sig_atomic_t *interrupted)
{
    enum outcome outcome = OUTCOME_OK;
    unsigned failed = 0;
    bool for_all = false;
    for (unsigned node = 1; node <= cluster->nodes && !*interrupted && !for_all && failed <= cluster->nodes / 2; node++) {
        if (!qemu_running(node, NULL)) {
            progress("starting node %u", node);
        }
        enum outcome one = start_node(cluster, node, &for_all);
        failed = for_all ? cluster->nodes - count_running(cluster) : failed + (one != OUTCOME_OK);
        outcome = one != OUTCOME_OK ? one : outcome;
    }
    return failed > cluster->nodes / 2 || failed == 0 ? outcome : OUTCOME_DEGRADED;
}

/* The agents start them; who does not answer may have a node that runs. */
static enum outcome start_nodes_on_hosts(const struct cluster *cluster)
{
    unsigned silent;
    progress("starting the nodes on their hosts");
    agents_tell_all(cluster, "start", &silent);
    bool known = silent < cluster->nodes;
    for (unsigned node = 1; node <= cluster->nodes; node++) {
        known = known || bundle_node_is_known(node);
    }
    if (!known) {
        progress("no host has its node yet; install them: %s deploy %s   (or boot them from their media)", command_name(), cluster->shown);
    }
    return silent == 0 ? OUTCOME_OK : OUTCOME_DEGRADED;
}

enum outcome lifecycle_start(const struct cluster *cluster,
                             const volatile sig_atomic_t *interrupted, unsigned *host_port)
{
    static struct background_call call;
    enum outcome outcome = background_process_start(cluster);
    if (outcome != OUTCOME_OK) {
        return outcome;
    }
    outcome = background_ask(cluster, &call, "opening a port forward to the world's terminal",
                             "forward 0 7000 0");
    if (outcome == OUTCOME_OK && sscanf(call.text, "port %u", host_port) != 1) {
        outcome = outcome_fail(OUTCOME_FAILED, "the background process of %s gave an answer that cannot be read", cluster->shown);
    }
    if (outcome == OUTCOME_OK && cluster_on_hosts(cluster)) {
        return start_nodes_on_hosts(cluster);
    }
    if (outcome == OUTCOME_OK && background_request(&call, COMMAND_CONTROL_DEADLINE_MS, "forward 0 %d 0", COMMAND_WORLD_SSH_PORT) != STATUS_OK) {
        progress("there is no port forward for ssh yet: %s",
                 call.sentence); /* `eidolon ssh` asks again */
    }
    if (outcome == OUTCOME_OK) {
        complete_keys(cluster);
        outcome = start_nodes(cluster, interrupted);
    }
    if (outcome != OUTCOME_OK) {
        end_switch_without_nodes(cluster);
    }
    return outcome;
}

static enum outcome stop_nodes_on_hosts(const struct cluster *cluster)
{
    unsigned silent = 0;
    enum outcome outcome = background_process_start(cluster);
    if (outcome == OUTCOME_OK) {
        agents_tell_all(cluster, "stop", &silent);
    }
    return silent == 0 ? outcome
                       : outcome_fail(OUTCOME_DEGRADED, "%u of %u hosts did not stop their nodes, which may run on; all others are stopped; once "
                                      "those hosts answer: %s stop %s", silent, cluster->nodes, command_name(), cluster->shown);
}

/* `hosts`: the nodes on them end, too. */
static enum outcome stop_processes(struct cluster *cluster, bool hosts)
{
    enum outcome outcome = OUTCOME_OK;
    if (!cluster_on_hosts(cluster)) {
        outcome = qemu_end(cluster, 0, SIGTERM, "stopped by `eidolon stop`");
    } else if (hosts) {
        outcome = stop_nodes_on_hosts(cluster);
    }
    if (!background_process_end() && outcome == OUTCOME_OK) {
        outcome = outcome_fail(OUTCOME_FAILED, "the background process of %s does not end", cluster->shown);
    }
    background_process_keep_ports();
    return outcome;
}

enum outcome lifecycle_halt(struct cluster *cluster, const char *note)
{
    enum outcome outcome = cluster_lock(cluster);
    if (outcome == OUTCOME_OK) {
        outcome = cluster_on_hosts(cluster) ? stop_nodes_on_hosts(cluster) : qemu_end(cluster, 0, SIGTERM, note);
        cluster_unlock(cluster);
    }
    return outcome;
}

enum outcome lifecycle_stop(struct cluster *cluster)
{
    enum outcome outcome = cluster_lock(cluster);
    if (outcome == OUTCOME_OK) {
        outcome = stop_processes(cluster, true);
        cluster_unlock(cluster);
    }
    return outcome;
}

enum outcome lifecycle_destroy(struct cluster *cluster)
{
    enum outcome outcome = cluster_lock(cluster);
    if (outcome == OUTCOME_OK) {
        outcome = stop_processes(cluster, false);
    }
    if (outcome == OUTCOME_OK) {
        outcome = destroy_files(cluster);
    }
    cluster_unlock(cluster);
    return outcome;
}

enum outcome lifecycle_node_start(struct cluster *cluster, unsigned node)
{
    if (cluster_on_hosts(cluster)) {
        enum outcome needed = background_process_need(cluster);
        return needed == OUTCOME_OK ? agents_start_node(cluster, node) : needed;
    }
    if (qemu_running(node, NULL)) {
        progress("node %u runs already", node);
        return OUTCOME_OK;
    }
    enum outcome outcome = cluster_lock(cluster);
    if (outcome == OUTCOME_OK) {
        outcome = background_process_start(cluster);
    }
    if (outcome == OUTCOME_OK) {
        bool for_all;
        complete_keys(cluster);
        outcome = start_node(cluster, node, &for_all);
        if (outcome != OUTCOME_OK) {
            end_switch_without_nodes(cluster);
        }
    }
    cluster_unlock(cluster);
    return outcome;
}

static enum outcome tell_agent(const struct cluster *cluster, unsigned node, const char *verb)
{
    enum outcome outcome = background_process_need(cluster);
    return outcome == OUTCOME_OK ? agents_tell_node(cluster, node, verb) : outcome;
}

static enum outcome end_node(struct cluster *cluster, unsigned node, int signal_number, const char *note)
{
    enum outcome outcome = cluster_lock(cluster);
    if (outcome != OUTCOME_OK) {
        return outcome;
    }
    if (!qemu_running(node, NULL)) {
        progress("node %u is down already", node);
    }
    outcome = qemu_end(cluster, node, signal_number, note);
    cluster_unlock(cluster);
    return outcome;
}

/* So that clients wait for a move and not for a takeover. A node that says nothing, or is of a release that does not know the question, ends as it is. */
static void give_world_away(unsigned node)
{
    static struct background_call call;
    uint64_t deadline_ms = clock_ms() + COMMAND_LEAVE_MS;
    while (qemu_running(node, NULL) && clock_ms() < deadline_ms &&
           background_request(&call, COMMAND_STATUS_DEADLINE_MS + 500, "manage %u %d leave", node, COMMAND_STATUS_DEADLINE_MS) == STATUS_OK &&
           strstr(call.text, "left 0\n") != NULL) {
        sleep_ms(COMMAND_LEAVE_ASK_MS);
    }
}

enum outcome lifecycle_node_stop(struct cluster *cluster, unsigned node)
{
    if (cluster_on_hosts(cluster)) {
        return tell_agent(cluster, node, "leave");
    }
    give_world_away(node);
    return end_node(cluster, node, SIGTERM, "stopped by `eidolon node stop`");
}

enum outcome lifecycle_node_kill(struct cluster *cluster, unsigned node)
{
    if (cluster_on_hosts(cluster)) {
        return tell_agent(cluster, node, "kill");
    }
    return end_node(cluster, node, SIGKILL, "killed by `eidolon node kill`");
}

enum outcome lifecycle_node_lose_disk(struct cluster *cluster, unsigned node)
{
    if (cluster_on_hosts(cluster)) {
        return tell_agent(cluster, node, "lose-disk");
    }
    enum outcome outcome = cluster_lock(cluster);
    if (outcome != OUTCOME_OK) {
        return outcome;
    }
    if (qemu_running(node, NULL)) {
        outcome = outcome_fail(OUTCOME_FAILED, "node %u runs; a disk is lost only while its node is down: %s node kill %s %u", node,
                               command_name(), cluster->shown, node);
    } else {
        outcome = create_blank_disk(cluster, node);
        char path[NODE_PATH_BYTES];
        static const char note[] = "down, and its disk was made blank by `eidolon node lose-disk`";
        if (outcome == OUTCOME_OK && file_write(node_path(path, node, "note"), note, sizeof note - 1) != 0) {
            progress("cannot write %s/%s; status will not know that the disk is blank", cluster->shown, path);
        }
    }
    cluster_unlock(cluster);
    return outcome;
}

void lifecycle_end_if_unused(struct cluster *cluster)
{
    if (!cluster_on_hosts(cluster) && count_running(cluster) == 0 && cluster_lock(cluster) == OUTCOME_OK) {
        end_switch_without_nodes(cluster);
        cluster_unlock(cluster);
    }
}

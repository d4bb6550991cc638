#include "cluster-sim/command/nodes/world_take.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/network/node_request.h"
#include "cluster-sim/command/nodes/node_ops.h"
#include "cluster-sim/command/nodes/restore_point_hold.h"
#include "cluster-sim/command/nodes/status/status.h"
#include "cluster-sim/command/state/monitor.h"
#include "cluster-sim/command/state/node_identity.h"

/* --- One node --- */

/* Ask `node` to keep a checkpoint of `epoch` or later, and wait for it. `reason`: why it does not. */
static enum status keep_checkpoint(unsigned node, uint64_t epoch, char reason[REASON_BYTES_MAX])
{
    static struct background_call call;
    uint64_t deadline_ms = clock_ms() + COMMAND_BACKUP_CHECKPOINT_MS;
    for (;;) {
        enum status status = node_request(&call, node, COMMAND_MANAGEMENT_DEADLINE_MS,
                                          "keep-checkpoint %llu", (unsigned long long)epoch);
        if (status != STATUS_OK) {
            text_copy(reason, REASON_BYTES_MAX, call.sentence);
            return status;
        }
        if (strncmp(call.text, "kept 1", 6) == 0) {
            return STATUS_OK;
        }
        if (clock_ms() > deadline_ms) {
            snprintf(reason, REASON_BYTES_MAX, "it made no checkpoint in %d s",
                     COMMAND_BACKUP_CHECKPOINT_MS / 1000);
            return STATUS_TIMED_OUT;
        }
        sleep_ms(COMMAND_BACKUP_ASK_MS);
    }
}

static void release_checkpoint(unsigned node)
{
    static struct background_call call;
    enum status status =
        node_request(&call, node, COMMAND_MANAGEMENT_DEADLINE_MS, "keep-checkpoint none");
    (void)status; /* it lets go by itself a little later */
}

/* --- All nodes --- */

/* Followers first that are well, the world's host last; 0: no more. */
static unsigned next_node(const struct cluster *cluster, const struct cluster_status *status,
                          unsigned turn)
{
    FOR_EACH_NODE (node, cluster->members) {
        const struct node_status *about = &status->nodes[node];
        bool well = about->state == NODE_UP && about->reason[0] == 0;
        if (node != status->host && well && turn-- == 0) {
            return node;
        }
    }
    return turn == 0 ? status->host : 0;
}

static uint64_t newest_epoch(const struct cluster *cluster, const struct cluster_status *status)
{
    uint64_t newest = 1;
    FOR_EACH_NODE (node, cluster->members) {
        uint64_t epoch = status->nodes[node].world_committed;
        newest = epoch > newest ? epoch : newest;
    }
    return newest;
}

enum turn { TURN_DONE, TURN_FAILED, TURN_TAKER_FAILED };

/* From one node. TAKER_FAILED: said. */
static enum turn take_turn(const struct cluster *cluster, unsigned node, uint64_t epoch,
                           const struct world_taker *taker, char reason[REASON_BYTES_MAX])
{
    bool failed = false;
    enum status status = keep_checkpoint(node, epoch, reason);
    if (status == STATUS_OK) {
        struct world_source source;
        status = world_source_open(&source, cluster, node, reason);
        if (status == STATUS_OK) {
            status = taker->read(taker->context, &source, &failed);
            (void)snprintf(reason, REASON_BYTES_MAX, "its disk: %s", status_sentence(status));
            world_source_close(&source);
        }
        release_checkpoint(node);
    }
    if (failed) {
        return TURN_TAKER_FAILED;
    }
    return status == STATUS_OK ? TURN_DONE : TURN_FAILED;
}

/* One node after the other, until one has given all of it: any of them may die meanwhile. */
static enum outcome take_from_nodes(const struct cluster *cluster, const struct world_taker *taker)
{
    static struct cluster_status status;
    char reason[REASON_BYTES_MAX] = "no node is up";
    uint64_t deadline_ms = clock_ms() + COMMAND_BACKUP_CHECKPOINT_MS, epoch = 0;
    while (clock_ms() < deadline_ms) {
        enum outcome outcome = status_await_world(cluster, &status, taker->what, 0);
        if (outcome != OUTCOME_OK) {
            return outcome;
        }
        if (status.blind && next_node(cluster, &status, 0) == 0) {
            return outcome_fail(OUTCOME_FAILED,
                                "%s failed: the world is taken from a node through its "
                                "host's agent, and none answers; look at: %s status %s",
                                taker->what, command_name(), cluster->shown);
        }
        epoch = epoch == 0 ? newest_epoch(cluster, &status) : epoch;
        for (unsigned turn = 0, node; (node = next_node(cluster, &status, turn)) != 0; turn++) {
            enum turn result = take_turn(cluster, node, epoch, taker, reason);
            if (result == TURN_DONE || result == TURN_TAKER_FAILED) {
                return result == TURN_DONE ? OUTCOME_OK : OUTCOME_FAILED;
            }
        }
        sleep_ms(COMMAND_BACKUP_ASK_MS);
    }
    return outcome_fail(OUTCOME_TIMED_OUT,
                        "%s failed: no node gives the world now (%s); nothing was left behind; "
                        "look at: %s status %s",
                        taker->what, reason, command_name(), cluster->shown);
}

/* --- A cluster that is stopped, or has no quorum --- */

static bool world_has_halted(const struct cluster_status *status)
{
    return strcmp(status->world_state, "stopped") == 0 || status_is_blocked(status);
}

/* Is there no quorum, or has the world halted? Waits for an election. `absent` gets the nodes
 * whose hosts do not answer. */
static bool world_is_paused(const struct cluster *cluster, bool absent[COMMAND_NODES_MAX + 1])
{
    static struct cluster_status status;
    const uint64_t deadline_ms = clock_ms() + COMMAND_ELECTION_WAIT_MS;
    for (;; sleep_ms(COMMAND_BACKUP_ASK_MS)) {
        unsigned running = 0, silent = 0;
        status_collect(cluster, &status);
        FOR_EACH_NODE (node, cluster->members) {
            absent[node] = status.nodes[node].host_silent;
            silent += absent[node];
            running += status.nodes[node].pid != 0;
        }
        if (status.leader != 0 || status.world_answers || status.undeployed ||
            silent == cluster_size(cluster)) {
            return world_has_halted(&status);
        }
        if (running < cluster_quorum(cluster) || clock_ms() >= deadline_ms) {
            return true;
        }
    }
}

static bool world_has_resumed(const struct cluster *cluster)
{
    static struct cluster_status status;
    if (node_ops(cluster)->none_runs(cluster)) {
        return false;
    }
    status_collect(cluster, &status);
    return (status.leader != 0 || status.world_answers) && !world_has_halted(&status);
}

/* It holds no lock, as a slow reader must not keep the cluster from starting. A block that is then
 * overwritten does not verify, but a log could seem shorter. Sets *starts_over, and reports
 * nothing, if the world has resumed before the logs were read, or before a failure. */
static enum outcome take_from_disks(const struct cluster *cluster, const struct world_taker *taker,
                                    const bool absent[COMMAND_NODES_MAX + 1], bool *starts_over)
{
    struct world_survivors survivors;
    struct world_source source;
    char reason[REASON_BYTES_MAX] = "";
    bool failed = false;
    enum status status = world_source_of_survivor(&source, cluster, absent, &survivors, reason);
    *starts_over = world_has_resumed(cluster);
    if (*starts_over) {
        world_source_close(&source);
        return OUTCOME_FAILED;
    }
    FOR_EACH_NODE (node, cluster->members) {
        if (!source.may_be_behind) {
            break;
        }
        if (absent[node] || survivors.reasons[node][0] != 0) {
            progress("node %u: %s", node,
                     absent[node] ? "its host does not answer" : survivors.reasons[node]);
        }
    }
    if (status == STATUS_OK) {
        status = taker->read(taker->context, &source, &failed);
        world_source_close(&source);
    }
    *starts_over = !failed && status != STATUS_OK && world_has_resumed(cluster);
    if (failed || *starts_over) {
        return OUTCOME_FAILED;
    }
    if (status == STATUS_EMPTY && !source.may_be_behind) {
        return outcome_fail(OUTCOME_FAILED, "%s failed: %s has no world yet; start it first",
                            taker->what, cluster->shown);
    }
    if (status != STATUS_OK) {
        return outcome_fail(OUTCOME_FAILED,
                            "%s failed: the disks of %s do not give its world (%s); a restore "
                            "point may be intact: %s history %s",
                            taker->what, cluster->shown,
                            reason[0] != 0 ? reason : status_sentence(status), command_name(),
                            cluster->shown);
    }
    return OUTCOME_OK;
}

/* --- A node's directory on its host --- */

enum { SUPERBLOCKS_BYTES = 2 * DISK_BLOCK_BYTES, HOST_ATTEMPTS = 3 };

/* Zeros if they cannot be read; opening the disk then reports why. */
static void read_superblocks(unsigned node, uint8_t blocks[SUPERBLOCKS_BYTES])
{
    char path[NODE_PATH_BYTES];
    const int disk = open(node_path(path, node, "disk.img"), O_RDONLY | O_CLOEXEC);
    if (disk < 0 || pread(disk, blocks, SUPERBLOCKS_BYTES, 0) != SUPERBLOCKS_BYTES) {
        memset(blocks, 0, SUPERBLOCKS_BYTES);
    }
    if (disk >= 0) {
        close(disk);
    }
}

static bool has_new_checkpoint(unsigned node, const uint8_t before[SUPERBLOCKS_BYTES])
{
    uint8_t now[SUPERBLOCKS_BYTES];
    read_superblocks(node, now);
    return memcmp(before, now, sizeof now) != 0;
}

/* Without the owner's key, a running node cannot be asked to keep its checkpoint. But it overwrites
 * neither that nor the log behind it before it has written another one. */
static enum outcome take_on_host(const struct cluster *cluster, const struct world_taker *taker,
                                 unsigned node)
{
    bool absent[COMMAND_NODES_MAX + 1] = {false};
    FOR_EACH_NODE (other, cluster->members) {
        absent[other] = other != node;
    }
    for (unsigned attempt = 0; attempt < HOST_ATTEMPTS; attempt++) {
        struct world_survivors survivors;
        struct world_source source;
        uint8_t before[SUPERBLOCKS_BYTES];
        char reason[REASON_BYTES_MAX];
        bool failed = false;
        read_superblocks(node, before);
        enum status status = world_source_of_survivor(&source, cluster, absent, &survivors, reason);
        if (status == STATUS_OK && has_new_checkpoint(node, before)) {
            status = STATUS_STALE; /* the log may have seemed shorter */
        }
        if (status == STATUS_OK && survivors.lacks_entries) {
            progress("node %u: %s", node, survivors.reasons[node]);
        }
        if (status == STATUS_OK) {
            status = taker->read(taker->context, &source, &failed);
        }
        world_source_close(&source);
        if (failed || status == STATUS_OK) {
            return failed ? OUTCOME_FAILED : OUTCOME_OK;
        }
        if (has_new_checkpoint(node, before)) {
            continue;
        }
        return outcome_fail(OUTCOME_FAILED,
                            "%s failed: the disk of node %u does not give the world (%s); try "
                            "another host, or a restore point: %s history %s",
                            taker->what, node,
                            survivors.reasons[node][0] != 0 ? survivors.reasons[node]
                                                            : status_sentence(status),
                            command_name(), cluster->shown);
    }
    char name[HOSTS_NODE_NAME_BYTES];
    return outcome_fail(OUTCOME_FAILED,
                        "%s failed: node %u has overwritten what was being read; get the cluster's "
                        "directory back with `admin recover`, or stop the node first: systemctl "
                        "stop eidolon-%s",
                        taker->what, node, hosts_node_name(cluster->id, node, name));
}

/* --- A restore point --- */

/* From one disk. Sets `reason` if it returns TURN_FAILED. */
static enum turn read_restore_point(const struct cluster *cluster, unsigned node, uint32_t number,
                                    const struct world_taker *taker, char reason[REASON_BYTES_MAX])
{
    struct world_source source;
    bool failed = false;
    if (world_source_of_restore_point(&source, cluster, node, number, reason) != STATUS_OK) {
        return TURN_FAILED;
    }
    const enum status status = taker->read(taker->context, &source, &failed);
    world_source_close(&source);
    (void)snprintf(reason, REASON_BYTES_MAX, "the disk of node %u: %s", node,
                   status_sentence(status));
    return failed ? TURN_TAKER_FAILED : status == STATUS_OK ? TURN_DONE : TURN_FAILED;
}

/* The present, by way of a temporary restore point. Unlike a checkpoint that one node keeps, it is
 * on all disks, belongs to this reader alone, and survives a restart. */
static enum turn take_present(const struct cluster *cluster, const struct world_taker *taker)
{
    static struct cluster_status status;
    char reason[REASON_BYTES_MAX];
    status_collect(cluster, &status);
    const uint32_t number = status.host != 0 && strcmp(status.world_state, "stopped") != 0
                                ? restore_point_hold_present(cluster)
                                : 0;
    if (number == 0) {
        return TURN_FAILED;
    }
    enum turn result = TURN_FAILED;
    for (unsigned turn = 0, node;
         result == TURN_FAILED && (node = next_node(cluster, &status, turn)) != 0; turn++) {
        result = read_restore_point(cluster, node, number, taker, reason);
    }
    restore_point_hold_end(cluster);
    if (result == TURN_FAILED) {
        progress("no disk gives restore point %u (%s); starting over", (unsigned)number, reason);
    }
    return result;
}

/* It stays on the disks that have it, so no majority is needed. */
static enum outcome take_restore_point(const struct cluster *cluster,
                                       const struct world_taker *taker)
{
    char reason[REASON_BYTES_MAX] = "";
    uint64_t deadline_ms = clock_ms() + COMMAND_MOMENT_MISSING_MS;
    do {
        FOR_EACH_NODE (node, cluster->members & ~node_set_up_to(taker->after_node)) {
            const enum turn result =
                read_restore_point(cluster, node, (uint32_t)taker->point, taker, reason);
            if (result != TURN_FAILED) {
                return result == TURN_DONE ? OUTCOME_OK : OUTCOME_FAILED;
            }
        }
        sleep_ms(COMMAND_BACKUP_ASK_MS);
    } while (clock_ms() < deadline_ms && !node_ops(cluster)->none_runs(cluster));
    return outcome_fail(OUTCOME_FAILED,
                        "%s failed: no disk gives restore point %llu (%s); nothing was left "
                        "behind; see which there are: %s history %s",
                        taker->what, (unsigned long long)taker->point, reason, command_name(),
                        cluster->shown);
}

enum outcome world_take(struct cluster *cluster, const struct world_taker *taker)
{
    if (taker->point != 0) {
        restore_point_hold_begin(cluster, (uint32_t)taker->point);
        const enum outcome outcome = take_restore_point(cluster, taker);
        restore_point_hold_end(cluster);
        return outcome;
    }
    bool absent[COMMAND_NODES_MAX + 1] = {false};
    if (node_identity_here() != 0) {
        return take_on_host(cluster, taker, node_identity_here());
    }
    if (node_ops(cluster)->none_runs(cluster) || world_is_paused(cluster, absent)) {
        bool starts_over;
        const enum outcome outcome = take_from_disks(cluster, taker, absent, &starts_over);
        if (!starts_over) {
            return outcome;
        }
        progress("the cluster has started meanwhile; starting over");
    }
    /* A follow key may not take or drop restore points. */
    const enum turn result = monitor_is_here() ? TURN_FAILED : take_present(cluster, taker);
    if (result == TURN_FAILED) {
        return take_from_nodes(cluster, taker);
    }
    return result == TURN_DONE ? OUTCOME_OK : OUTCOME_FAILED;
}

/* The operations of node_ops.h for nodes on this machine: QEMU processes, and files in DIR. */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/disks/grow.h"
#include "cluster-sim/command/disks/store_file.h"
#include "cluster-sim/command/network/background_call.h"
#include "cluster-sim/command/network/background_process.h"
#include "cluster-sim/command/network/node_request.h"
#include "cluster-sim/command/nodes/create.h"
#include "cluster-sim/command/nodes/kernel.h"
#include "cluster-sim/command/nodes/lifecycle.h"
#include "cluster-sim/command/nodes/node_ops.h"
#include "cluster-sim/command/nodes/node_settings.h"
#include "cluster-sim/command/nodes/qemu.h"
#include "cluster-sim/command/nodes/status/status.h"
#include "cluster-sim/command/nodes/world_source.h"
#include "cluster-sim/command/state/cluster.h"
#include "cluster-sim/command/state/copied.h"
#include "cluster-sim/command/state/disk.h"
#include "cluster-sim/command/state/event_file.h"
#include "cluster-sim/command/state/files.h"
#include "cluster-sim/command/state/ssh_keys.h"
#include "cluster-sim/command/state/swap.h"

/* --- Start and stop --- */

static unsigned count_running(const struct cluster *cluster)
{
    unsigned running = 0;
    FOR_EACH_NODE (node, cluster->members) {
        running += qemu_running(node, NULL);
    }
    return running;
}

static bool none_runs(const struct cluster *cluster)
{
    return count_running(cluster) == 0;
}

/* All nodes must give the world the same ssh keys, so these change only while no node runs. */
static void complete_keys(const struct cluster *cluster)
{
    if (none_runs(cluster)) {
        ssh_keys_complete(cluster);
    }
}

/* Start the node unless it runs. */
static enum outcome launch(const struct cluster *cluster, unsigned node, bool *for_all)
{
    if (swap_is_pending()) { /* its command was killed while this one waited for the lock */
        *for_all = true;
        return outcome_fail(OUTCOME_FAILED, "the disks of %s are being replaced; try again",
                            cluster->shown);
    }
    if (none_runs(cluster) && copied_begin_history(cluster) != OUTCOME_OK) {
        *for_all = true;
        return OUTCOME_FAILED;
    }
    char path[NODE_PATH_BYTES];
    if (!qemu_running(node, NULL)) {
        unlink(node_path(path, node, CHANGED_FILE));
    }
    return qemu_start(cluster, node, for_all);
}

/* Start every node that is down. One that cannot start does not keep the others from it, as long
 * as a majority can run. */
static enum outcome start_nodes(const struct cluster *cluster,
                                const volatile sig_atomic_t *interrupted)
{
    enum outcome outcome = OUTCOME_OK;
    unsigned failed = 0;
    bool for_all = false;
    /* With a roster, only the nodes know who votes. */
    const unsigned needed = cluster->generation != 0 ? 1 : cluster_quorum(cluster);
    const unsigned tolerated = cluster_size(cluster) - needed;
    FOR_EACH_NODE (node, cluster->members) {
        if (*interrupted || for_all || failed > tolerated) {
            break;
        }
        if (!qemu_running(node, NULL)) {
            progress("starting node %u", node);
        }
        enum outcome one = launch(cluster, node, &for_all);
        failed =
            for_all ? cluster_size(cluster) - count_running(cluster) : failed + (one != OUTCOME_OK);
        outcome = one != OUTCOME_OK ? one : outcome;
    }
    return failed > tolerated || failed == 0 ? outcome : OUTCOME_DEGRADED;
}

static enum outcome start_all(const struct cluster *cluster,
                              const volatile sig_atomic_t *interrupted)
{
    static struct background_call call;
    if (background_request(&call, COMMAND_CONTROL_DEADLINE_MS, "forward 0 %d 0",
                           COMMAND_WORLD_SSH_PORT) != STATUS_OK) {
        /* `eidolon ssh` asks again. */
        progress("there is no port forward for ssh yet: %s", call.sentence);
    }
    complete_keys(cluster);
    return start_nodes(cluster, interrupted);
}

static enum outcome halt_all(const struct cluster *cluster, const char *note)
{
    return qemu_end(cluster, 0, SIGTERM, note);
}

static enum outcome halt_present(struct cluster *cluster, const char *note,
                                 const bool absent[COMMAND_NODES_MAX + 1])
{
    (void)absent; /* none is on this machine */
    return lifecycle_halt(cluster, note);
}

static enum outcome start(struct cluster *cluster, unsigned node)
{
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
        outcome = launch(cluster, node, &for_all);
        if (outcome != OUTCOME_OK) {
            lifecycle_end_if_unused(cluster);
        }
    }
    cluster_unlock(cluster);
    return outcome;
}

static enum outcome end_node(struct cluster *cluster, unsigned node, int signal_number,
                             const char *note)
{
    TRY(cluster_lock(cluster));
    if (!qemu_running(node, NULL)) {
        progress("node %u is down already", node);
    }
    enum outcome outcome = qemu_end(cluster, node, signal_number, note);
    cluster_unlock(cluster);
    return outcome;
}

/* Clients then wait for a switchover instead of a failover. A node that does not answer, or does
 * not support the request, is stopped without one. */
static void give_world_away(unsigned node)
{
    static struct background_call call;
    uint64_t deadline_ms = clock_ms() + COMMAND_LEAVE_MS;
    while (qemu_running(node, NULL) && clock_ms() < deadline_ms &&
           node_request(&call, node, COMMAND_STATUS_DEADLINE_MS, "leave") == STATUS_OK &&
           strstr(call.text, "left 0\n") != NULL) {
        sleep_ms(COMMAND_LEAVE_ASK_MS);
    }
}

static enum outcome stop(struct cluster *cluster, unsigned node)
{
    give_world_away(node);
    return end_node(cluster, node, SIGTERM, "stopped by `eidolon node stop`");
}

static enum outcome kill_node(struct cluster *cluster, unsigned node)
{
    return end_node(cluster, node, SIGKILL, "killed by `eidolon node kill`");
}

static enum outcome lose_disk(struct cluster *cluster, unsigned node, bool keep)
{
    enum outcome outcome = cluster_lock(cluster);
    if (outcome != OUTCOME_OK) {
        return outcome;
    }
    if (qemu_running(node, NULL)) {
        outcome = outcome_fail(
            OUTCOME_FAILED,
            "node %u runs; a disk is lost only while its node is down: %s node kill %s %u", node,
            command_name(), cluster->shown, node);
    } else {
        outcome = create_blank_disk(cluster, node, keep);
        char path[NODE_PATH_BYTES];
        static const char note[] = "down, and its disk was made blank by `eidolon node lose-disk`";
        if (outcome == OUTCOME_OK &&
            file_write(node_path(path, node, "note"), note, sizeof note - 1) != 0) {
            progress("cannot write %s/%s; status will not know that the disk is blank",
                     cluster->shown, path);
        }
    }
    cluster_unlock(cluster);
    return outcome;
}

/* --- Ask --- */

static void survey(const struct cluster *cluster, struct cluster_status *status)
{
    FOR_EACH_NODE (node, cluster->members) {
        pid_t pid;
        status->nodes[node].pid = qemu_running(node, &pid) ? pid : 0;
        status->nodes[node].space = host_space_measure(node);
    }
    for (unsigned node = 1; node <= COMMAND_NODES_MAX; node++) {
        const uint64_t backup_ms = status_past_backup_ms(node);
        status->backup_ms = backup_ms > status->backup_ms ? backup_ms : status->backup_ms;
        status->may_have_repository |= !status_past_has_only_files(node);
    }
}

static enum outcome prepare_request(const struct cluster *cluster, unsigned node)
{
    return qemu_running(node, NULL)
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_FAILED, "node %u is down; start it: %s node start %s %u",
                              node, command_name(), cluster->shown, node);
}

static enum outcome read_log(unsigned node, bool older, uint64_t from, struct log_piece *piece)
{
    char path[NODE_PATH_BYTES];
    const int file =
        open(node_path(path, node, older ? "node.log.1" : "node.log"), O_RDONLY | O_CLOEXEC);
    const ssize_t got = file < 0 ? -1 : pread(file, piece->text, sizeof piece->text, (off_t)from);
    piece->failure = strerror(errno);
    piece->bytes = got < 0 ? 0 : (size_t)got;
    piece->next = from + piece->bytes;
    if (file >= 0) {
        close(file);
    }
    return got >= 0 || older ? OUTCOME_OK : OUTCOME_FAILED;
}

static enum outcome prepare_log(const struct cluster *cluster, unsigned node)
{
    char path[NODE_PATH_BYTES];
    if (access(node_path(path, node, "node.log"), F_OK) != 0) {
        return outcome_fail(
            OUTCOME_FAILED,
            "node %u has no log: it has never been started; start it with: %s node start %s %u",
            node, command_name(), cluster->shown, node);
    }
    return OUTCOME_OK;
}

static enum outcome list_events(const struct cluster *cluster, struct event_list *list,
                                uint64_t since_ms, const char *reasons[COMMAND_NODES_MAX])
{
    (void)reasons;
    FOR_EACH_NODE (node, cluster->members) {
        event_list_load(list, node, since_ms);
    }
    return OUTCOME_OK;
}

static void note_backup(const struct cluster *cluster, bool is_file)
{
    status_past_note_backup(cluster_first_node(cluster), is_file);
}

/* --- Files --- */

static int write_first_disk(const struct cluster *cluster, const struct cluster_secrets *secrets,
                            unsigned node)
{
    char path[NODE_PATH_BYTES];
    return disk_write_first(cluster, secrets, node, node_path(path, node, "disk.img"));
}

/* The context is the descriptor itself, as a source may move. */
static enum status read_disk(void *context, uint64_t offset, void *buffer, size_t bytes)
{
    ssize_t got = pread((int)(intptr_t)context, buffer, bytes, (off_t)offset);
    return got == (ssize_t)bytes ? STATUS_OK : STATUS_IO_ERROR;
}

static enum status open_disk(const struct cluster *cluster, struct world_source *source,
                             unsigned node, struct store_source *disk,
                             char reason[REASON_BYTES_MAX])
{
    (void)cluster;
    char path[NODE_PATH_BYTES];
    struct stat about;
    source->disk = open(node_path(path, node, "disk.img"), O_RDONLY | O_CLOEXEC);
    if (source->disk < 0 || fstat(source->disk, &about) != 0) {
        snprintf(reason, REASON_BYTES_MAX, "%s cannot be read: %s", path, strerror(errno));
        return STATUS_IO_ERROR;
    }
    *disk = (struct store_source){.read = read_disk,
                                  .context = (void *)(intptr_t)source->disk,
                                  .disk_bytes = (uint64_t)about.st_size};
    return STATUS_OK;
}

static enum outcome resize(const struct cluster *cluster, unsigned node)
{
    int error = grow_node_files(cluster, node);
    return error == 0 ? OUTCOME_OK
                      : outcome_fail(OUTCOME_FAILED, "cannot write the files of node %u in %s: %s",
                                     node, cluster->shown, strerror(error));
}

static enum status check_sizes(const struct cluster *cluster, unsigned node)
{
    return grow_is_done(cluster, node) ? STATUS_OK : STATUS_STALE;
}

static bool find_kernel(const struct cluster_status *status, unsigned node, char path[PATH_MAX])
{
    (void)status;
    return kernel_of_node(node, path);
}

/* A node on this machine takes the cluster's kernel when it starts. */
static enum outcome give_kernel(const struct cluster *cluster, unsigned node)
{
    (void)cluster;
    (void)node;
    return OUTCOME_OK;
}

static enum outcome replace_all(const struct cluster *cluster,
                                const bool absent[COMMAND_NODES_MAX + 1])
{
    (void)absent;
    return swap_recovered(cluster);
}

/* --- Reach the world --- */

static enum outcome find_ssh(const struct cluster *cluster, char address[INET_ADDRSTRLEN],
                             unsigned *port)
{
    static struct background_call call;
    char request[32];
    text_copy(address, INET_ADDRSTRLEN, "127.0.0.1");
    (void)snprintf(request, sizeof request, "forward 0 %d 0", COMMAND_WORLD_SSH_PORT);
    TRY(background_ask(cluster, &call, "ssh", request));
    if (sscanf(call.text, "port %u", port) != 1) {
        return outcome_fail(OUTCOME_FAILED,
                            "the background process of %s gave an answer that cannot be read",
                            cluster->shown);
    }
    return OUTCOME_OK;
}

const struct node_ops node_ops_local = {
    .start_all = start_all,
    .halt_all = halt_all,
    .halt_present = halt_present,
    .start = start,
    .stop = stop,
    .kill = kill_node,
    .lose_disk = lose_disk,
    .none_runs = none_runs,
    .survey = survey,
    .prepare_request = prepare_request,
    .prepare_log = prepare_log,
    .read_log = read_log,
    .list_events = list_events,
    .note_backup = note_backup,
    .write_first_disk = write_first_disk,
    .open_disk = open_disk,
    .resize = resize,
    .check_sizes = check_sizes,
    .read_settings = node_settings_read,
    .configure = node_settings_compare,
    .find_kernel = find_kernel,
    .give_kernel = give_kernel,
    .replace_all = replace_all,
    .find_ssh = find_ssh,
};

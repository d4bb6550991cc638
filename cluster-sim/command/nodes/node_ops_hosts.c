/* The operations of node_ops.h for nodes on hosts: requests to the hosts' agents (agents.h). */
#include <arpa/inet.h>
#include <signal.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/disks/bundle.h"
#include "cluster-sim/command/disks/grow.h"
#include "cluster-sim/command/disks/store_file.h"
#include "cluster-sim/command/network/background_process.h"
#include "cluster-sim/command/nodes/agents/agents.h"
#include "cluster-sim/command/nodes/agents/client.h"
#include "cluster-sim/command/nodes/hosts/disk.h"
#include "cluster-sim/command/nodes/kernel.h"
#include "cluster-sim/command/nodes/node_ops.h"
#include "cluster-sim/command/nodes/node_settings.h"
#include "cluster-sim/command/nodes/status/status.h"
#include "cluster-sim/command/nodes/world_source.h"
#include "cluster-sim/command/state/cluster.h"
#include "cluster-sim/command/state/disk.h"
#include "cluster-sim/command/state/event_file.h"
#include "cluster-sim/command/state/files.h"
#include "cluster-sim/command/state/monitor.h"
#include "cluster-sim/command/state/placement.h"
#include "cluster-sim/command/state/swap.h"
#include "include/agent/disk_keys.h"

/* --- Start and stop --- */

/* The agents start them; who does not answer may have a node that runs. */
static enum outcome start_all(const struct cluster *cluster,
                              const volatile sig_atomic_t *interrupted)
{
    unsigned silent;
    TRY(node_settings_require_address(cluster, cluster->members));
    progress("starting the nodes on their hosts");
    TRY(agents_start_all(cluster, interrupted, &silent));
    bool known = silent < cluster_size(cluster);
    FOR_EACH_NODE (node, cluster->members) {
        known = known || bundle_node_is_known(node);
    }
    if (!known) {
        progress("no host has its node yet; install them: %s deploy %s   (or boot them from their "
                 "media)",
                 command_name(), cluster->shown);
    }
    return silent == 0 ? OUTCOME_OK : OUTCOME_DEGRADED;
}

static enum outcome halt_all(const struct cluster *cluster, const char *note)
{
    (void)note; /* agents write their own */
    unsigned silent = 0;
    enum outcome outcome = background_process_start(cluster);
    if (outcome == OUTCOME_OK) {
        enum status replies[COMMAND_NODES_MAX + 1];
        silent = agents_send_to_all(cluster, "stop", replies);
    }
    return silent == 0
               ? outcome
               : outcome_fail(OUTCOME_DEGRADED,
                              "%u of %u hosts did not stop their nodes, which may run on; "
                              "all others are stopped; once "
                              "those hosts answer: %s stop %s",
                              silent, cluster_size(cluster), command_name(), cluster->shown);
}

static enum outcome halt_present(struct cluster *cluster, const char *note,
                                 const bool absent[COMMAND_NODES_MAX + 1])
{
    enum outcome outcome = OUTCOME_OK;
    (void)note;
    FOR_EACH_NODE (node, cluster->members) {
        if (outcome != OUTCOME_OK) {
            break;
        }
        if (!absent[node]) {
            outcome = agents_send_to_node(cluster, node, "stop");
        }
    }
    return outcome;
}

static enum outcome start(struct cluster *cluster, unsigned node)
{
    TRY(background_process_need(cluster));
    TRY(node_settings_require_address(cluster, node_set_of(node)));
    return agents_start_node(cluster, node);
}

static enum outcome report_agent(const struct cluster *cluster, unsigned node, const char *verb)
{
    TRY(background_process_need(cluster));
    return agents_send_to_node(cluster, node, verb);
}

static enum outcome stop(struct cluster *cluster, unsigned node)
{
    return report_agent(cluster, node, "leave");
}

static enum outcome kill_node(struct cluster *cluster, unsigned node)
{
    return report_agent(cluster, node, "kill");
}

static enum outcome lose_disk(struct cluster *cluster, unsigned node, bool keep)
{
    if (keep && machine_kind_recall(node) == MACHINE_HOSTED) {
        progress("no other node is known to have the world, so the host is asked to keep the old "
                 "disk as node%u/" ERASED_DISK_FILE ", unless it is blank",
                 node);
    }
    return report_agent(cluster, node, keep ? "lose-disk keep" : "lose-disk");
}

/* --- Ask --- */

static bool none_runs(const struct cluster *cluster)
{
    (void)cluster;
    return false; /* only the agents know */
}

static void survey(const struct cluster *cluster, struct cluster_status *status)
{
    if (background_process_need(cluster) == OUTCOME_OK) {
        agents_collect(cluster, status);
    } else {
        agents_unasked(cluster, status);
    }
}

static enum outcome prepare_request(const struct cluster *cluster, unsigned node)
{
    (void)node; /* the agent says whether it runs */
    return background_process_need(cluster);
}

static enum outcome list_events(const struct cluster *cluster, struct event_list *list,
                                uint64_t since_ms, const char *reasons[COMMAND_NODES_MAX])
{
    TRY(background_process_need(cluster));
    agents_list_events(cluster, list, since_ms, reasons);
    return OUTCOME_OK;
}

/* --- Files --- */

static int write_first_disk(const struct cluster *cluster, const struct cluster_secrets *secrets,
                            unsigned node)
{
    char path[NODE_PATH_BYTES];
    return disk_write_first_block(cluster, secrets, node, node_path(path, node, "first-disk"));
}

/* A follow key's directory has no boot configuration. The caller closes `source`. */
static enum status ask_disk_keys(struct owner_client *client, unsigned node,
                                 struct world_source *source, char reason[REASON_BYTES_MAX])
{
    struct agent_disk_keys keys;
    struct owner_reply reply;
    if (owner_client_connect(client) != STATUS_OK ||
        owner_client_request(client, "agent disk-keys", COMMAND_MANAGEMENT_DEADLINE_MS) !=
            STATUS_OK ||
        owner_client_receive(client, &reply) != STATUS_OK) {
        text_copy(reason, REASON_BYTES_MAX, owner_client_error(client));
        return STATUS_IO_ERROR;
    }
    bool is_valid = reply.data_bytes == sizeof keys;
    if (is_valid) {
        memcpy(&keys, reply.data, sizeof keys);
        is_valid = keys.count <= ROSTER_KEYS_MAX && keys.config.node_number == node &&
                   keys.config.world_memory_bytes <= ABI_WORLD_BYTES_MAX;
        source->boot = keys.config;
        source->ssh = keys.ssh;
        source->ring.count = (unsigned)keys.count;
        memcpy(source->ring.keys, keys.keys, sizeof source->ring.keys);
    }
    explicit_bzero(&keys, sizeof keys);
    text_copy(reason, REASON_BYTES_MAX, is_valid ? "" : "its agent gave keys of another format");
    return is_valid ? STATUS_OK : STATUS_IO_ERROR;
}

static enum status open_disk(const struct cluster *cluster, struct world_source *source,
                             unsigned node, struct store_source *disk,
                             char reason[REASON_BYTES_MAX])
{
    uint64_t bytes = 0;
    struct owner_client *client = agent_client_new(cluster, node, reason);
    if (client == NULL) {
        return STATUS_IO_ERROR;
    }
    if (monitor_is_here() && ask_disk_keys(client, node, source, reason) != STATUS_OK) {
        owner_client_free(client);
        return STATUS_IO_ERROR;
    }
    enum status status = host_disk_open(&source->host_disk, client, &bytes, reason);
    *disk = (struct store_source){
        .read = host_disk_read, .context = source->host_disk, .disk_bytes = bytes};
    return status;
}

/* Its host changes the node; its files here make its next bundle. */
static enum outcome resize(const struct cluster *cluster, unsigned node)
{
    char path[NODE_PATH_BYTES];
    struct agent_change change;
    TRY(node_settings_plan_resize(cluster, node, &change));
    TRY(node_settings_send(cluster, node, &change));
    if (grow_boot_configuration(cluster, node) != 0 ||
        bundle_write(cluster, node, node_path(path, node, "kernel.elf")) != 0) {
        progress("the bundle of node %u keeps the sizes that it had", node);
    }
    return OUTCOME_OK;
}

/* The last kernel that this command gave it: its directory here keeps a copy. An upgrade from
 * another copy of the directory has made that one useless. */
static bool find_kernel(const struct cluster_status *status, unsigned node, char path[PATH_MAX])
{
    char kept[NODE_PATH_BYTES];
    text_copy(path, PATH_MAX, node_path(kept, node, "kernel.elf"));
    const struct node_status *about = &status->nodes[node];
    /* During a trial, the copy is the kernel that the node would fall back to. */
    if (about->kernel.hash[0] != 0) {
        return about->kernel.is_trial ? access(path, R_OK) == 0
                                      : kernel_has_hash(path, about->kernel.hash);
    }
    return about->pid != 0 && access(path, R_OK) == 0 &&
           (!about->answered || kernel_may_be_release(path, about->release));
}

static enum outcome give_kernel(const struct cluster *cluster, unsigned node)
{
    char path[NODE_PATH_BYTES];
    TRY(agents_give_kernel(cluster, node, cluster->kernel));
    TRY(kernel_keep(cluster, cluster->kernel, node_path(path, node, "kernel.elf")));
    if (bundle_write(cluster, node, path) != 0) {
        progress("the bundle of node %u keeps the kernel that it had", node);
    }
    return OUTCOME_OK;
}

static enum outcome replace_all(const struct cluster *cluster,
                                const bool absent[COMMAND_NODES_MAX + 1])
{
    TRY(agents_give_bundles(cluster, MIGRATION_NEXT, absent));
    TRY(swap_recovered(cluster));
    /* The background process knows the nodes by their old identities. */
    return background_process_restart(cluster);
}

/* --- Reach the world --- */

static enum outcome find_ssh(const struct cluster *cluster, char address[INET_ADDRSTRLEN],
                             unsigned *port)
{
    static struct cluster current; /* status_reach_world may have found another address */
    uint8_t world[4];
    cluster_world_address(cluster_read(&current, ".") ? &current : cluster, world);
    (void)inet_ntop(AF_INET, world, address, INET_ADDRSTRLEN);
    *port = COMMAND_WORLD_SSH_PORT;
    return OUTCOME_OK;
}

const struct node_ops node_ops_hosts = {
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
    .prepare_log = prepare_request,
    .read_log = agents_read_log,
    .list_events = list_events,
    .note_backup = agents_note_backup,
    .write_first_disk = write_first_disk,
    .open_disk = open_disk,
    .resize = resize,
    .check_sizes = node_settings_check_sizes,
    .read_settings = node_settings_ask,
    .configure = node_settings_send,
    .find_kernel = find_kernel,
    .give_kernel = give_kernel,
    .replace_all = replace_all,
    .find_ssh = find_ssh,
};

#include "cluster-sim/command/fleet/members/machines.h"

#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/install/hosted.h"
#include "cluster-sim/command/install/inherit.h"
#include "cluster-sim/command/install/machine.h"
#include "cluster-sim/command/install/uninstall.h"
#include "cluster-sim/command/nodes/agents/agents.h"
#include "cluster-sim/command/nodes/agents/client.h"
#include "cluster-sim/command/nodes/agents/port.h"
#include "cluster-sim/command/nodes/hosts/check.h"
#include "cluster-sim/command/nodes/node_ops.h"
#include "cluster-sim/command/nodes/qemu.h"
#include "cluster-sim/command/state/files.h"

struct owner_client *machines_connect(const struct cluster *cluster, unsigned node,
                                      const char *host, char reason[REASON_BYTES_MAX])
{
    static struct cluster renamed;
    renamed = *cluster;
    text_copy(renamed.hosts.names[node - 1], sizeof renamed.hosts.names[0], host);
    struct owner_client *client = agent_client_new(&renamed, node, reason);
    if (client != NULL && owner_client_connect(client) != STATUS_OK) {
        text_copy(reason, REASON_BYTES_MAX, owner_client_error(client));
        owner_client_free(client);
        return NULL;
    }
    return client;
}

/* --- Joining --- */

static bool keeps_host(const struct member_plan *plan, unsigned node)
{
    return member_plan_find(plan->before, plan->joiners[node - 1].host) == node;
}

node_set machines_reused(const struct member_plan *plan)
{
    node_set nodes = 0;
    FOR_EACH_NODE (node, plan->joining) {
        if (keeps_host(plan, node) && plan->before[node - 1].machine == MACHINE_HOSTED &&
            plan->joiners[node - 1].machine == MACHINE_HOSTED) {
            nodes |= node_set_of(node);
        }
    }
    return nodes;
}

/* A full file system would stop the nodes that run, too. */
static enum outcome check_local_space(const struct cluster *cluster,
                                      const struct cluster_status *status, node_set joining)
{
    char path[NODE_PATH_BYTES];
    struct stat disk = {0};
    (void)stat(node_path(path, status->leader, "disk.img"), &disk);
    const struct node_past *past = &status->nodes[status->leader].past;
    const uint64_t allocated = (uint64_t)disk.st_blocks * 512;
    const uint64_t used = past->disk_bytes - past->free_bytes;
    const uint64_t bytes =
        node_set_count(joining) * (used < allocated ? used : allocated) + COMMAND_FREE_BYTES_MIN;
    return file_free_bytes(".") >= bytes
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_FAILED,
                              "the new disks need %llu MiB in %s; free some space there, then try "
                              "again",
                              (unsigned long long)(bytes >> 20), cluster->shown);
}

static enum outcome check_machine(const struct cluster *cluster,
                                  const struct cluster_status *status,
                                  const struct install_options *options, struct member_plan *plan,
                                  unsigned node)
{
    struct plan_member *joiner = &plan->joiners[node - 1];
    const bool is_same = keeps_host(plan, node);
    if (is_same && !status->nodes[node].host_silent && machines_reused(plan) == 0) {
        return outcome_fail(OUTCOME_FAILED,
                            "the machine of node %u is on, and has the address %s; switch it off, "
                            "or name another HOST",
                            node, joiner->host);
    }
    if (options->code != NULL) {
        return machine_check(cluster, status, node, joiner->host, options);
    }
    if (is_same && plan->before[node - 1].machine != MACHINE_HOSTED) {
        progress("node %u ran on bare metal; without --code, %s is taken for a Linux host", node,
                 joiner->host);
    }
    TRY(host_check(cluster, joiner->host, options->bridge,
                   joiner->memory_mib != 0 ? joiner->memory_mib : cluster->memory_mib,
                   is_same ? node : 0));
    return agent_port_choose(cluster, node, joiner->host, &joiner->agent_port);
}

enum outcome machines_check(const struct cluster *cluster, const struct cluster_status *status,
                            const char *verb, const struct install_options *options,
                            struct member_plan *plan)
{
    char kernel[PATH_MAX];
    if (plan->joining == 0) {
        return OUTCOME_OK;
    }
    if (!placement_of(cluster)->has_agents) {
        return check_local_space(cluster, status, plan->joining);
    }
    TRY(inherit_own_kernel(cluster, status));
    TRY(agents_require_current(cluster, status, verb, true));
    if (!inherit_find_kernel(cluster, status, kernel)) {
        return outcome_fail(OUTCOME_FAILED,
                            "%s refused: %s lacks the kernel that the nodes run; install their "
                            "release here, or use the directory in which `upgrade` was last run",
                            verb, cluster->shown);
    }
    FOR_EACH_NODE (node, plan->joining) {
        TRY(check_machine(cluster, status, options, plan, node));
    }
    return OUTCOME_OK;
}

enum outcome machines_install(struct cluster *cluster, const struct cluster_status *status,
                              const struct install_options *options, unsigned node)
{
    const struct node_status *about = &status->nodes[node];
    if (!about->host_silent) {
        return about->pid != 0 ? OUTCOME_OK : node_ops(cluster)->start(cluster, node);
    }
    if (node_is_bare_metal(about) != (options->code != NULL)) {
        return outcome_fail(OUTCOME_USAGE, "node %u is to run on %s", node,
                            options->code != NULL ? "a host; leave --code out"
                                                  : "bare metal; add the --code on its screen");
    }
    if (options->code != NULL) {
        return machine_install(cluster, node, options, NULL);
    }
    TRY(agents_require_current(cluster, status, "the installation", true));
    TRY(inherit_kernel(cluster, status, node));
    /* The host may still have the settings of an erased node with this number. */
    return hosted_install(cluster, node, options->bridge, true);
}

void machines_finish(const struct cluster *cluster, const struct cluster_status *status,
                     node_set nodes)
{
    char path[NODE_PATH_BYTES];
    FOR_EACH_NODE (node, placement_of(cluster)->has_agents ? nodes : 0) {
        (void)unlink(node_path(path, node, INSTALLING_FILE));
        (void)inherit_monitor_key(cluster, status, node);
    }
}

/* --- Departing --- */

static bool end_local(struct cluster *cluster, unsigned node)
{
    if (cluster_lock(cluster) != OUTCOME_OK) {
        return false;
    }
    const enum outcome outcome = qemu_end(cluster, node, SIGKILL, NULL);
    cluster_unlock(cluster);
    return outcome == OUTCOME_OK;
}

static bool erase_local(struct cluster *cluster, const struct member_plan *plan, unsigned node)
{
    char path[NODE_PATH_BYTES];
    const bool has_successor = node_set_has(plan->joining, node);
    if (!has_successor && !end_local(cluster, node)) {
        return false;
    }
    node_path(path, node, has_successor ? REMOVED_DISK_FILE : "disk.img");
    if (unlink(path) != 0 && errno != ENOENT) {
        progress("warning: cannot delete %s/%s: %s", cluster->shown, path, strerror(errno));
        return false;
    }
    progress("the other nodes hold everything, so %s/%s is deleted", cluster->shown, path);
    return true;
}

/* The old host's name may lead to the new machine by now. */
static bool leads_to_successor(const struct cluster *cluster, const struct member_plan *plan,
                               unsigned node)
{
    char reason[REASON_BYTES_MAX];
    if (!node_set_has(plan->joining, node)) {
        return false;
    }
    struct owner_client *client =
        machines_connect(cluster, node, plan->before[node - 1].host, reason);
    const bool answers = client != NULL;
    owner_client_free(client);
    return answers;
}

bool machines_erase(struct cluster *cluster, const struct cluster_status *status,
                    const struct member_plan *plan, unsigned node)
{
    const struct plan_member *old = &plan->before[node - 1];
    if (!placement_of(cluster)->has_agents) {
        return erase_local(cluster, plan, node);
    }
    if (leads_to_successor(cluster, plan, node)) {
        progress("%s has the new node; if the old machine turns up, erase its disk", old->host);
        return true;
    }
    if (old->machine == MACHINE_HOSTED) {
        return uninstall_hosted(cluster, node, old->host);
    }
    if (node_set_has(cluster->leaving, node) && !status->nodes[node].host_silent) {
        return uninstall_machine(cluster, node, &status->nodes[node]);
    }
    machines_keep(cluster, plan, node, "its machine cannot be reached");
    return false;
}

void machines_keep(struct cluster *cluster, const struct member_plan *plan, unsigned node,
                   const char *why)
{
    const struct plan_member *old = &plan->before[node - 1];
    char directory[HOSTS_NODE_DIRECTORY_BYTES];
    progress("warning: the disk of the former node %u is not erased, as %s", node, why);
    if (!placement_of(cluster)->has_agents) {
        progress("it is in %s/node%u", cluster->shown, node);
        if (!cluster_has(cluster, node)) {
            (void)end_local(cluster, node);
        }
    } else if (old->machine == MACHINE_HOSTED) {
        progress("to erase it, run as root on %s: eidolon node uninstall %s --erase", old->host,
                 hosts_node_directory(cluster->id, node, directory));
    }
}

/* `eidolon destroy`: removes a cluster from this machine and from its hosts.
 *
 * The hosts come first, as only the cluster's directory has their names and the keys for them. It
 * is kept until no host has a node, unless the user overrides that. */

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/confirm.h"
#include "cluster-sim/command/base/outcome.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/disks/bundle.h"
#include "cluster-sim/command/install/uninstall.h"
#include "cluster-sim/command/network/background_process.h"
#include "cluster-sim/command/nodes/agents/agents.h"
#include "cluster-sim/command/nodes/lifecycle.h"
#include "cluster-sim/command/nodes/roster/client.h"
#include "cluster-sim/command/nodes/status/status.h"
#include "cluster-sim/command/rootfs/inner_cluster.h"
#include "cluster-sim/command/state/cluster.h"
#include "cluster-sim/command/state/node_identity.h"
#include "cluster-sim/command/state/origin.h"
#include "cluster-sim/command/state/placement.h"

static const struct command_option leave_hosts_option = {
    "--leave-hosts", .help = "delete DIR even if some hosts keep their nodes; those that answer "
                             "are still erased, unless DIR is such a copy"};

/* The nodes belong to the original, which is still in use. */
static enum outcome spare_hosts(const struct cluster *cluster, const char *original, bool leave)
{
    if (leave) {
        progress("%s is a copy of %s, whose nodes stay on their hosts", cluster->shown, original);
        return OUTCOME_OK;
    }
    return outcome_fail(OUTCOME_FAILED,
                        "%s is a copy of %s, and both control the same nodes; to delete only the "
                        "copy: %s destroy %s --leave-hosts; to delete the cluster: %s destroy %s",
                        cluster->shown, original, command_name(), cluster->shown, command_name(),
                        original);
}

/* Has another copy of the directory changed the hosts since? If so, that is reported. */
static bool is_outdated(const struct cluster *cluster, struct cluster_status *status)
{
    FOR_EACH_NODE (node, cluster->members) {
        if (!status->nodes[node].host_silent) {
            status_collect(cluster, status);
            return agents_require_current(cluster, status, "removing the nodes", false) !=
                   OUTCOME_OK;
        }
    }
    return false;
}

/* Clear each host that ever had a node. An agent that answers reveals one installed by hand. */
static enum outcome clear_hosts(const struct cluster *cluster, bool leave)
{
    static struct cluster_status status;
    char original[PATH_MAX];
    unsigned left = 0;
    if (origin_find(cluster, original)) {
        return spare_hosts(cluster, original, leave);
    }
    enum outcome outcome = background_process_need(cluster);
    if (outcome != OUTCOME_OK && !leave) {
        return outcome;
    }
    if (outcome == OUTCOME_OK) {
        agents_collect(cluster, &status);
    } else {
        agents_unasked(cluster, &status);
    }
    if (outcome == OUTCOME_OK && is_outdated(cluster, &status)) {
        progress(leave ? "only the directory is deleted; the nodes stay on their hosts"
                       : "to delete only this directory, add --leave-hosts");
        return leave ? OUTCOME_OK : OUTCOME_FAILED;
    }
    FOR_EACH_NODE (node, cluster->members) {
        left += node_is_bare_metal(&status.nodes[node])
                    ? !uninstall_machine(cluster, node, &status.nodes[node])
                    : bundle_node_is_known(node) &&
                          !uninstall_hosted(cluster, node, cluster->hosts.names[node - 1]);
    }
    if (left == 0 || leave) {
        return OUTCOME_OK;
    }
    return outcome_fail(OUTCOME_DEGRADED,
                        "%s is still here, as %u of %u hosts need its keys; when they have no node "
                        "any more: %s destroy %s; to remove it before: %s destroy %s --leave-hosts",
                        cluster->shown, left, cluster_size(cluster), command_name(), cluster->shown,
                        command_name(), cluster->shown);
}

static enum outcome ask_user(const struct cluster *cluster)
{
    char original[PATH_MAX];
    const bool has_hosts = placement_of(cluster)->has_agents;
    if (has_hosts && origin_find(cluster, original)) {
        return OUTCOME_OK; /* spare_hosts */
    }
    progress("this deletes %s with its world, restore points and keys, and cannot be undone",
             cluster->shown);
    FOR_EACH_NODE (node, has_hosts ? cluster->members : 0) {
        progress("node %u is erased on %s", node, placement_host(cluster, node));
    }
    return confirm_ask("Destroy?", "not destroyed: the cluster is unchanged");
}

/* DEGRADED: some hosts still have their nodes. Each is listed with advice, and DIR is kept. */
static enum outcome destroy_command(struct cluster *cluster, const struct arguments *arguments)
{
    const bool leave = arguments_has(arguments, &leave_hosts_option);
    if (leave && !placement_of(cluster)->has_agents) {
        return outcome_fail(OUTCOME_USAGE,
                            "--leave-hosts is for a cluster on hosts; the nodes of %s are in that "
                            "directory, and `destroy` without the option deletes them",
                            cluster->shown);
    }
    unsigned here = node_identity_here();
    if (here != 0) {
        return node_identity_refuse(cluster, here);
    }
    /* It takes over no settings: a copy that is out of date is to remove no nodes. */
    if (placement_of(cluster)->has_agents && roster_client_update_members(cluster) != OUTCOME_OK) {
        progress("continuing with the nodes that %s knows", cluster->shown);
    }
    if (confirm_has_terminal() && !arguments_has(arguments, &yes_option)) {
        TRY(ask_user(cluster));
    }
    if (placement_of(cluster)->has_agents) {
        TRY(clear_hosts(cluster, leave));
    }
    TRY(inner_cluster_tidy(cluster, true));
    return lifecycle_destroy(cluster);
}

const struct command cmd_destroy = {
    .name = "destroy",
    .form = "DIR [OPTIONS]",
    .summary = "stop a cluster and delete it, with all its data",
    .details = "Nodes on hosts are uninstalled over ssh first, and bare-metal nodes erase their "
               "disks. If that fails for one, DIR is kept. Your own files in DIR stay. A copy of "
               "DIR that is out of date, or whose original is on this machine, removes no nodes. "
               "It asks first, but only at a terminal.",
    .options = {&leave_hosts_option, &yes_option},
    .example = "destroy demo",
    .with = destroy_command,
};

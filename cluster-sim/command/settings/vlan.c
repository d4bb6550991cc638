/* `eidolon vlan`: shows or changes the world's VLAN (include/vlan.h).
 *
 * All hosts are checked first. Then all files change, and a rolling restart applies them. The world
 * gets the new setting when it moves to a restarted node. */
#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/disks/bundle.h"
#include "cluster-sim/command/network/node_request.h"
#include "cluster-sim/command/nodes/rolling.h"
#include "cluster-sim/command/state/defaults.h"
#include "cluster-sim/command/state/disk.h"
#include "cluster-sim/command/state/placement.h"

static struct cluster_status status;
static struct background_call call;
static char setting[VLAN_TEXT_BYTES];

static enum status ask_agent(unsigned node, const char *verb)
{
    return node_request(&call, node, COMMAND_AGENT_END_MS, "agent %s %s", verb, setting);
}

static enum outcome check_node(const struct cluster *cluster, unsigned node)
{
    const struct node_status *about = &status.nodes[node];
    const enum status answer = ask_agent(node, "check-vlan");
    if (answer == STATUS_INVALID) {
        return outcome_fail(
            OUTCOME_FAILED,
            "the agent of node %u is too old for a VLAN; nothing was changed; install this release "
            "on its host, then there, as root: systemctl restart 'eidolon-*'",
            node);
    }
    if (answer != STATUS_OK) {
        return outcome_fail(OUTCOME_FAILED, "vlan failed at node %u: %s; nothing was changed", node,
                            call.sentence);
    }
    if (about->answered && about->vlan[0] == 0) {
        return outcome_fail(OUTCOME_FAILED,
                            "a VLAN needs release 0.13, and node %u runs %s; nothing was changed; "
                            "first: %s upgrade %s",
                            node, about->release, command_name(), cluster->shown);
    }
    return OUTCOME_OK;
}

/* A world that does not answer may be unreachable because of its present VLAN. */
static enum outcome check_world(const struct cluster *cluster)
{
    TRY(defaults_require_linux(cluster, "vlan"));
    system_look(status.attach_port, COMMAND_STATUS_DEADLINE_MS, &status.system);
    if (status.system.state != SYSTEM_UNKNOWN && !status.system.supports_vlan) {
        return outcome_fail(
            OUTCOME_FAILED,
            "the world's code is too old for a VLAN; nothing was changed; first: %s upgrade %s",
            command_name(), cluster->shown);
    }
    return OUTCOME_OK;
}

static enum outcome fail_unfinished(const struct cluster *cluster, unsigned node, const char *why)
{
    return outcome_fail(OUTCOME_DEGRADED,
                        "vlan stopped at node %u: %s; when that is fixed: %s vlan %s %s", node, why,
                        command_name(), cluster->shown, setting);
}

static enum outcome write_node(const struct cluster *cluster, unsigned node)
{
    char path[NODE_PATH_BYTES];
    int error = disk_write_vlan(node_path(path, node, "boot.conf"), &cluster->hosts.vlan);
    error = error != 0 ? error : bundle_write(cluster, node, node_path(path, node, "kernel.elf"));
    if (error != 0) {
        return fail_unfinished(cluster, node, strerror(error));
    }
    return ask_agent(node, "set-vlan") == STATUS_OK ? OUTCOME_OK
                                                    : fail_unfinished(cluster, node, call.sentence);
}

/* An older node that was down during the check gains nothing from a restart. */
static bool needs_no_restart(const struct rolling *rolling, unsigned node)
{
    const char *reported = rolling->status->nodes[node].vlan;
    return reported[0] == 0 || strcmp(reported, setting) == 0;
}

static enum outcome restart_nodes(struct cluster *cluster)
{
    char options[1 + VLAN_TEXT_BYTES];
    (void)snprintf(options, sizeof options, " %s", setting);
    struct rolling rolling = {.cluster = cluster,
                              .status = &status,
                              .verb = "vlan",
                              .options = options,
                              .is_changed = needs_no_restart};
    const enum outcome outcome = rolling_run(&rolling);
    FOR_EACH_NODE (node, cluster->members) {
        if (outcome != OUTCOME_OK) {
            break;
        }
        if (status.nodes[node].vlan[0] == 0) {
            return fail_unfinished(cluster, node, "its release is too old, and needs `upgrade`");
        }
    }
    return rolling.blamed != 0 ? fail_unfinished(cluster, rolling.blamed, rolling.reason) : outcome;
}

static enum outcome change(struct cluster *cluster, const char *text)
{
    struct hosts hosts = cluster->hosts;
    TRY(placement_require_hosts(cluster, "vlan"));
    TRY(hosts_parse_vlan(&hosts, text));
    hosts_vlan_text(&hosts, setting);
    TRY(rolling_begin(cluster, &status, "vlan", "its VLAN changes while it runs"));
    FOR_EACH_NODE (node, cluster->members) {
        TRY(check_node(cluster, node));
    }
    TRY(hosts.vlan.id != 0 ? check_world(cluster) : OUTCOME_OK);
    cluster->hosts = hosts;
    const int error = cluster_write(cluster, "cluster");
    if (error != 0) {
        return outcome_fail(OUTCOME_FAILED, "cannot write %s/cluster: %s", cluster->shown,
                            strerror(error));
    }
    FOR_EACH_NODE (node, cluster->members) {
        TRY(write_node(cluster, node));
    }
    return restart_nodes(cluster);
}

static enum outcome run_vlan(struct cluster *cluster, const struct arguments *arguments)
{
    const char *text = arguments_word(arguments, 1);
    TRY(text != NULL ? change(cluster, text) : OUTCOME_OK);
    puts(hosts_vlan_text(&cluster->hosts, setting));
    return OUTCOME_OK;
}

const struct command cmd_vlan = {
    .name = "vlan",
    .form = "DIR [SETTING|none]",
    .summary = "show or set the world's second address, on a VLAN",
    .details =
        "For a cluster on hosts. SETTING is ID:ADDRESS/PREFIX. Programs see the VLAN as eth1; ssh "
        "and the desktop are not reachable from it. A change restarts one node at a time, while "
        "the world runs, and ends the connections on the VLAN. If it is interrupted, run it again.",
    .example = "vlan demo 20:192.168.20.5/24",
    .refresh = REFRESH_ALWAYS,
    .with = run_vlan,
};

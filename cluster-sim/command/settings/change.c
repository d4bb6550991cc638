#include "cluster-sim/command/settings/change.h"

#include <stdio.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/cluster/start.h"
#include "cluster-sim/command/network/node_request.h"
#include "cluster-sim/command/nodes/node_ops.h"
#include "cluster-sim/command/nodes/operation.h"
#include "cluster-sim/command/nodes/rolling.h"
#include "cluster-sim/command/state/disk.h"
#include "replicate/agent/member.h"

static const struct settings_change *restarting;

enum outcome settings_change_read(const struct cluster *cluster, struct settings_change *change)
{
    FOR_EACH_NODE (node, cluster->members) {
        TRY(node_settings_read(cluster, node, &change->target));
    }
    node_settings_survey(cluster, node_settings_reachable(cluster, &change->status),
                         &change->survey);
    change->target = change->survey.newest;
    return OUTCOME_OK;
}

bool settings_change_is_pending(const struct settings_change *change)
{
    bool is_pending = false;
    FOR_EACH_NODE (node, change->survey.answered) {
        is_pending |= member_needs_restart(&change->survey.of[node], &change->survey.newest);
    }
    return is_pending;
}

static enum outcome fail_unfinished(const struct cluster *cluster,
                                    const struct settings_change *change, unsigned node,
                                    const char *why)
{
    return outcome_fail(OUTCOME_DEGRADED,
                        "%s stopped at node %u: %s; when that is fixed: %s %s %s%s", change->verb,
                        node, why, command_name(), change->verb, cluster->shown, change->options);
}

/* --- Storing --- */

/* The low bits of a revision are random, so that two simultaneous changes have an order. */
static enum outcome revise(const struct cluster *cluster, struct settings_change *change)
{
    const struct settings_survey *survey = &change->survey;
    struct boot_network *network = &change->target.network;
    uint16_t random = 0;
    if (!placement_of(cluster)->has_agents || survey->answered != cluster->members) {
        return OUTCOME_OK;
    }
    int error = secrets_draw_bytes(&random, sizeof random);
    network->revision = (network->revision | UINT16_MAX) + 1 + random;
    if (error == 0 && memcmp(change->target.world_address, survey->newest.world_address,
                             sizeof survey->newest.world_address) != 0) {
        error = secrets_draw_history(network);
    }
    return error == 0 ? OUTCOME_OK
                      : outcome_fail(OUTCOME_FAILED, "no random numbers: %s", strerror(error));
}

/* Stop the nodes that have an earlier address. */
static enum outcome stop_for_address(struct cluster *cluster, const struct settings_change *change)
{
    bool spared[COMMAND_NODES_MAX + 1] = {false}, stops_any = false;
    FOR_EACH_NODE (node, cluster->members) {
        spared[node] = !node_set_has(change->survey.answered, node) ||
                       change->survey.of[node].network.history == change->target.network.history;
        stops_any |= !spared[node];
    }
    if (!stops_any) {
        return OUTCOME_OK;
    }
    progress("the nodes stop for the new address; programs continue, and their connections end");
    return node_ops(cluster)->halt_present(cluster, "stopped by `eidolon network set`", spared);
}

static enum outcome request(const struct cluster *cluster, const struct settings_change *change,
                            unsigned node, const char *name, const char *value)
{
    static struct background_call call;
    return node_request(&call, node, COMMAND_AGENT_END_MS, "agent %s %s", name, value) == STATUS_OK
               ? OUTCOME_OK
               : fail_unfinished(cluster, change, node, call.sentence);
}

/* The revision comes last, so an agent that has it has all the rest. */
static enum outcome send_to(const struct cluster *cluster, const struct settings_change *change,
                            unsigned node)
{
    const struct agent_settings *target = &change->target, *own = &change->survey.of[node];
    const bool lags = node_set_has(change->survey.answered, node) &&
                      own->network.revision != target->network.revision;
    const struct node_status *about = &change->status.nodes[node];
    char vlan[VLAN_TEXT_BYTES], server[TIME_SERVER_TEXT_BYTES];
    struct agent_change next;
    if (change->sets == SETS_VLAN ||
        (lags && memcmp(&own->network.vlan, &target->network.vlan, sizeof(struct vlan)) != 0)) {
        TRY(request(cluster, change, node, "set-vlan", hosts_vlan_text(&cluster->hosts, vlan)));
    }
    if (change->sets == SETS_TIME_SERVER && node_is_bare_metal(about)) {
        TRY(request(cluster, change, node, "set-time-server",
                    time_server_text(&target->time_server, server)));
    }
    if (!lags) {
        return OUTCOME_OK;
    }
    TRY(node_settings_ask(cluster, node, &next.read));
    next.wanted = next.read;
    member_copy_shared(&next.wanted, target);
    if (next.read.network.revision != own->network.revision) {
        return fail_unfinished(cluster, change, node, "another command has changed its settings");
    }
    if (node_settings_send(cluster, node, &next) != OUTCOME_OK) {
        return fail_unfinished(cluster, change, node, "see the error above");
    }
    if (about->machine == MACHINE_MEDIUM && member_needs_restart(own, target)) {
        progress("the ISO of node %u has the old network or timers, so it works only with the "
                 "present disk; replace it: %s image %s %u --iso FILE",
                 node, command_name(), cluster->shown, node);
    }
    return OUTCOME_OK;
}

static enum outcome store(struct cluster *cluster, struct settings_change *change)
{
    enum outcome first = OUTCOME_OK;
    if (change->survey.lagging != 0 ||
        !member_has_same_shared(&change->survey.newest, &change->target)) {
        TRY(operation_step(cluster, change->verb, change->options));
    }
    TRY(stop_for_address(cluster, change));
    TRY(node_settings_keep(cluster, &change->target));
    FOR_EACH_NODE (node, placement_of(cluster)->has_agents ? cluster->members : 0) {
        const enum outcome outcome = send_to(cluster, change, node);
        first = first == OUTCOME_OK ? outcome : first;
    }
    return first;
}

enum outcome settings_change_store(struct cluster *cluster, struct settings_change *change)
{
    if (rolling_is_interrupted()) {
        return outcome_fail(OUTCOME_FAILED, "interrupted; the nodes keep running as they are");
    }
    if (!member_has_same_shared(&change->survey.newest, &change->target)) {
        TRY(revise(cluster, change));
    }
    return store(cluster, change);
}

enum outcome settings_change_revise(struct cluster *cluster, const char *verb, const char *options)
{
    static struct settings_change change;
    change.verb = verb;
    text_copy(change.options, sizeof change.options, options);
    status_collect(cluster, &change.status);
    TRY(settings_change_read(cluster, &change));
    if (settings_change_is_pending(&change)) {
        return OUTCOME_OK; /* `network set` raises it when it finishes */
    }
    TRY(revise(cluster, &change));
    return store(cluster, &change);
}

/* --- Restarting --- */

/* A restart does not help a node whose agent is silent; require_done reports it. `set-vlan` does
 * not record that it needs one. */
static bool has_settings(const struct rolling *rolling, unsigned node)
{
    const char *vlan = rolling->status->nodes[node].vlan;
    char wanted[VLAN_TEXT_BYTES];
    struct settings_survey now;
    node_settings_survey(rolling->cluster, node_set_of(node), &now);
    return !now.of[node].needs_restart &&
           (restarting->sets != SETS_VLAN || vlan[0] == 0 ||
            strcmp(vlan, hosts_vlan_text(&rolling->cluster->hosts, wanted)) == 0);
}

static enum outcome require_done(const struct cluster *cluster,
                                 const struct settings_change *change)
{
    FOR_EACH_NODE (node, change->sets == SETS_VLAN ? change->survey.answered : cluster->members) {
        struct agent_settings settings;
        if (node_ops(cluster)->read_settings(cluster, node, &settings) != OUTCOME_OK ||
            settings.needs_restart || !member_has_same_shared(&settings, &change->target)) {
            return fail_unfinished(cluster, change, node, "it does not confirm these settings");
        }
    }
    return OUTCOME_OK;
}

enum outcome settings_change_restart(struct cluster *cluster, struct settings_change *change)
{
    struct rolling rolling = {.cluster = cluster,
                              .status = &change->status,
                              .verb = change->verb,
                              .options = change->options,
                              .is_changed = has_settings};
    restarting = change;
    status_collect(cluster, &change->status);
    if (change->status.leader == 0 && change->sets != SETS_VLAN) {
        TRY(start_cluster(cluster, START_WHILE_PROGRESS));
        TRY(rolling_begin(cluster, &change->status, change->verb, NULL)); /* for the signals */
    }
    const enum outcome outcome = rolling_run(&rolling);
    TRY(rolling.blamed != 0 ? fail_unfinished(cluster, change, rolling.blamed, rolling.reason)
                            : outcome);
    return require_done(cluster, change);
}

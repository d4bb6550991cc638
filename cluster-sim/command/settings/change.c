#include "cluster-sim/command/settings/change.h"

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/nodes/node_ops.h"
#include "cluster-sim/command/nodes/operation.h"
#include "cluster-sim/command/nodes/rolling.h"
#include "cluster-sim/command/state/disk.h"
#include "replicate/agent/member.h"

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

enum outcome settings_change_check(const struct cluster *cluster,
                                   const struct settings_change *change)
{
    FOR_EACH_NODE (node, cluster->members) {
        struct agent_change next;
        TRY(node_settings_ask(cluster, node, &next.read));
        next.wanted = next.read;
        member_copy_shared(&next.wanted, &change->target);
        next.wanted.network.revision++;
        TRY(node_settings_try(node, next, change->verb));
    }
    return OUTCOME_OK;
}

/* --- Storing --- */

/* The low bits of a revision are random, so that two simultaneous changes have an order. */
static enum outcome revise(const struct cluster *cluster, struct settings_change *change)
{
    const struct settings_survey *survey = &change->survey;
    struct boot_network *network = &change->target.network;
    uint16_t random = 0;
    if (!placement_of(cluster)->has_agents || survey->answered == 0) {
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

static enum outcome send_to(const struct cluster *cluster, const struct settings_change *change,
                            unsigned node)
{
    const struct agent_settings *target = &change->target, *own = &change->survey.of[node];
    struct agent_change next;
    if (own->network.revision == target->network.revision) {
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
    if (change->status.nodes[node].machine == MACHINE_MEDIUM && member_needs_restart(own, target)) {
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
    FOR_EACH_NODE (node, placement_of(cluster)->has_agents ? change->survey.answered : 0) {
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
    bool differs = !member_has_same_shared(&change->survey.newest, &change->target);
    FOR_EACH_NODE (node, change->survey.answered) {
        const struct agent_settings *own = &change->survey.of[node];
        differs |= own->network.revision == change->target.network.revision &&
                   !member_has_same_shared(own, &change->target);
    }
    TRY(differs ? revise(cluster, change) : OUTCOME_OK);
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
    TRY(change.survey.answered == cluster->members ? revise(cluster, &change) : OUTCOME_OK);
    return store(cluster, &change);
}

/* --- Restarting --- */

/* A restart does not help a node whose agent is silent; require_done reports it. */
static bool has_settings(const struct rolling *rolling, unsigned node)
{
    const char *vlan = rolling->status->nodes[node].vlan;
    char wanted[VLAN_TEXT_BYTES];
    struct settings_survey now;
    node_settings_survey(rolling->cluster, node_set_of(node), &now);
    return !now.of[node].needs_restart &&
           (now.answered == 0 || vlan[0] == 0 ||
            strcmp(vlan, hosts_vlan_text(&rolling->cluster->hosts, wanted)) == 0);
}

static enum outcome require_done(const struct cluster *cluster,
                                 const struct settings_change *change)
{
    FOR_EACH_NODE (node, cluster->members) {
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
    status_collect(cluster, &change->status);
    const enum outcome outcome = rolling_run(&rolling);
    TRY(rolling.blamed != 0 ? fail_unfinished(cluster, change, rolling.blamed, rolling.reason)
                            : outcome);
    return require_done(cluster, change);
}

/* `eidolon network set`: changes the world's address, gateway, resolver and MTU.
 *
 * A change gets a higher revision, and goes to the directory and then to all agents. A rolling
 * restart applies it. For a new address all nodes stop first, so that the world never has two.
 * Each run begins with the highest revision that it finds, and so finishes an interrupted one. */
#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/cluster/start.h"
#include "cluster-sim/command/network/node_request.h"
#include "cluster-sim/command/nodes/node_ops.h"
#include "cluster-sim/command/nodes/node_settings.h"
#include "cluster-sim/command/nodes/rolling.h"
#include "cluster-sim/command/state/disk.h"
#include "cluster-sim/command/state/hand_edit.h"
#include "cluster-sim/command/state/metal_module.h"

#define VERB "network set"

enum { PROBES = 4, PROBE_MS = 300, MAC_TEXT_BYTES = 18 };

static const struct command_option address_option = {"--world-address", "ADDRESS/PREFIX",
                                                     .help = "a free address of the hosts' network",
                                                     .fallback = "unchanged"};
static const struct command_option gateway_option = {
    "--gateway", "ADDRESS", .help = "the world's router, or none", .fallback = "unchanged"};
static const struct command_option resolver_option = {
    "--resolver", "ADDRESS", .help = "the world's DNS server, or none", .fallback = "unchanged"};
static const struct command_option mtu_option = {
    "--mtu", "BYTES", .help = "the smallest MTU between nodes and clients, or auto",
    .fallback = "unchanged"};

static struct cluster_status status;
static struct settings_survey survey;

/* --- Checks --- */

/* Who answers ARP for `address`; empty: nobody. False: no node can ask. */
static bool probe(const struct cluster *cluster, const uint8_t address[4],
                  char holder[MAC_TEXT_BYTES])
{
    static struct background_call call;
    char text[INET_ADDRSTRLEN];
    bool has_asked = false;
    (void)inet_ntop(AF_INET, address, text, sizeof text);
    holder[0] = 0;
    for (unsigned round = 0; round <= PROBES && holder[0] == 0; round++) {
        sleep_ms(round > 0 ? PROBE_MS : 0);
        FOR_EACH_NODE (node, cluster->members) {
            if (status.nodes[node].answered &&
                node_request(&call, node, COMMAND_MANAGEMENT_DEADLINE_MS, "arp %s", text) ==
                    STATUS_OK &&
                round > 0) {
                has_asked = true;
                (void)sscanf(call.text, "holder %17[0-9a-f:]", holder);
            }
        }
    }
    return has_asked;
}

static enum outcome check_addresses(const struct cluster *cluster, const struct hosts *now)
{
    static const uint8_t none[4];
    const struct hosts *wanted = &cluster->hosts;
    const struct hosts_network_text text = hosts_network_text(wanted);
    char holder[MAC_TEXT_BYTES], gateway[MAC_TEXT_BYTES] = "";
    if (memcmp(wanted->gateway, none, sizeof none) != 0 &&
        probe(cluster, wanted->gateway, gateway) && gateway[0] == 0) {
        progress("warning: the gateway %s does not answer", text.gateway);
    }
    if (memcmp(wanted->world_address, now->world_address, sizeof none) == 0) {
        return OUTCOME_OK;
    }
    if (!probe(cluster, wanted->world_address, holder)) {
        progress("no node can probe %s now; if it is in use, the world waits at its start",
                 text.world_address);
    } else if (holder[0] != 0 && strcmp(holder, gateway) == 0) {
        progress("warning: the gateway answers for %s; assuming proxy ARP", text.world_address);
    } else if (holder[0] != 0) {
        return outcome_fail(OUTCOME_FAILED,
                            "%s is in use by %s; nothing was changed; choose a free address",
                            text.world_address, holder);
    }
    return OUTCOME_OK;
}

static enum outcome check_node(const struct cluster *wanted, unsigned node)
{
    static struct metal_module module;
    struct agent_settings settings;
    TRY(node_settings_read(wanted, node, &settings));
    if (node_ops(wanted)->read_settings(wanted, node, &survey.of[node]) != OUTCOME_OK) {
        return outcome_fail(OUTCOME_FAILED,
                            VERB " needs the agents of all nodes; nothing was changed; fix node "
                                 "%u, or replace it",
                            node);
    }
    survey.answered |= node_set_of(node);
    if (!node_is_bare_metal(&status.nodes[node])) {
        return OUTCOME_OK;
    }
    TRY(metal_module_make(wanted, node, &module));
    explicit_bzero(module.data, sizeof module.data);
    return module.has_agent ? OUTCOME_OK
                            : outcome_fail(OUTCOME_FAILED,
                                           "bare-metal node %u keeps its own address, and %s then; "
                                           "nothing was changed; choose a subnet that includes it",
                                           node, module.why_no_agent);
}

/* The low bits of a revision are random, so that two simultaneous changes have an order. */
static enum outcome revise(const struct hosts *hosts, struct agent_settings *target)
{
    struct boot_network network = hosts_boot_network(hosts);
    uint16_t random = 0;
    int error = secrets_draw_bytes(&random, sizeof random);
    network.revision = (target->network.revision | UINT16_MAX) + 1 + random;
    network.history = target->network.history;
    if (error == 0 &&
        memcmp(target->world_address, hosts->world_address, sizeof hosts->world_address) != 0) {
        error = secrets_draw_history(&network);
    }
    target->network = network;
    memcpy(target->world_address, hosts->world_address, sizeof hosts->world_address);
    return error == 0 ? OUTCOME_OK
                      : outcome_fail(OUTCOME_FAILED, "no random numbers: %s", strerror(error));
}

static enum outcome plan(const struct cluster *cluster, const struct hosts_options *options,
                         struct agent_settings *target)
{
    static struct cluster wanted;
    struct hosts now = cluster->hosts;
    node_settings_survey(cluster, node_settings_reachable(cluster, &status), &survey);
    *target = survey.newest;
    if (!hosts_take_network(&now, target->world_address, &target->network)) {
        return outcome_fail(OUTCOME_FAILED, "no node has a valid network; look at: %s status %s",
                            command_name(), cluster->shown);
    }
    wanted = *cluster;
    wanted.hosts = now;
    TRY(hosts_change_network(&wanted.hosts, options));
    if (memcmp(&wanted.hosts, &now, sizeof now) == 0) {
        return OUTCOME_OK;
    }
    FOR_EACH_NODE (node, cluster->members) {
        TRY(check_node(&wanted, node));
    }
    TRY(check_addresses(&wanted, &now));
    return revise(&wanted.hosts, target);
}

/* --- The change --- */

static enum outcome fail_unfinished(const struct cluster *cluster, unsigned node, const char *why)
{
    return outcome_fail(OUTCOME_DEGRADED,
                        VERB " stopped at node %u: %s; when that is fixed: %s " VERB " %s", node,
                        why, command_name(), cluster->shown);
}

/* Stop the nodes that have an earlier address. */
static enum outcome stop_for_address(struct cluster *cluster, const struct agent_settings *target)
{
    bool spared[COMMAND_NODES_MAX + 1] = {false}, stops_any = false;
    FOR_EACH_NODE (node, cluster->members) {
        spared[node] = !node_set_has(survey.answered, node) ||
                       survey.of[node].network.history == target->network.history;
        stops_any |= !spared[node];
    }
    if (!stops_any) {
        return OUTCOME_OK;
    }
    progress("the nodes stop for the new address; programs continue, and their connections end");
    return node_ops(cluster)->halt_present(cluster, "stopped by `eidolon " VERB "`", spared);
}

static enum outcome configure(const struct cluster *cluster, unsigned node,
                              const struct agent_settings *target)
{
    struct agent_change change = {survey.of[node], survey.of[node]};
    if (change.read.network.revision == target->network.revision) {
        return OUTCOME_OK;
    }
    memcpy(change.wanted.world_address, target->world_address, sizeof target->world_address);
    change.wanted.network = target->network;
    change.wanted.network.vlan = change.read.network.vlan;
    if (node_ops(cluster)->configure(cluster, node, &change) != OUTCOME_OK) {
        return fail_unfinished(cluster, node, "see the error above");
    }
    if (status.nodes[node].machine == MACHINE_MEDIUM) {
        progress("the ISO of node %u has the old network, so it works only with the present disk; "
                 "replace it: %s image %s %u --iso FILE",
                 node, command_name(), cluster->shown, node);
    }
    return OUTCOME_OK;
}

/* A restart does not help a node whose agent is silent; require_done reports it. */
static bool needs_no_restart(const struct rolling *rolling, unsigned node)
{
    struct settings_survey now;
    node_settings_survey(rolling->cluster, node_set_of(node), &now);
    return now.answered == 0 || !now.of[node].needs_restart;
}

static enum outcome refuse_unborn(struct cluster *cluster)
{
    return outcome_fail(OUTCOME_FAILED, "the network is set, but there is no world: %s start %s",
                        command_name(), cluster->shown);
}

static enum outcome restart_nodes(struct cluster *cluster)
{
    struct rolling rolling = {.cluster = cluster,
                              .status = &status,
                              .verb = VERB,
                              .options = "",
                              .is_changed = needs_no_restart};
    status_collect(cluster, &status);
    if (status.leader == 0) {
        TRY(start_cluster(cluster, START_WHILE_PROGRESS, refuse_unborn));
        TRY(rolling_begin(cluster, &status, VERB, NULL)); /* takes the signals back */
    }
    const enum outcome outcome = rolling_run(&rolling);
    return rolling.blamed != 0 ? fail_unfinished(cluster, rolling.blamed, rolling.reason) : outcome;
}

static enum outcome require_done(const struct cluster *cluster, uint64_t revision)
{
    FOR_EACH_NODE (node, cluster->members) {
        struct agent_settings settings;
        if (node_ops(cluster)->read_settings(cluster, node, &settings) != OUTCOME_OK ||
            settings.needs_restart || settings.network.revision != revision) {
            return fail_unfinished(cluster, node, "it does not confirm these settings");
        }
    }
    return OUTCOME_OK;
}

static enum outcome run_network_set(struct cluster *cluster, const struct arguments *arguments)
{
    const struct hosts_options options = {
        .world_address = arguments_option(arguments, &address_option),
        .gateway = arguments_option(arguments, &gateway_option),
        .resolver = arguments_option(arguments, &resolver_option),
        .mtu = arguments_option(arguments, &mtu_option),
    };
    struct agent_settings target;
    struct hosts checked = cluster->hosts;
    TRY(hand_edit_refuse(cluster, VERB, &options));
    TRY(hosts_change_network(&checked, &options));
    TRY(rolling_begin(cluster, &status, VERB, NULL));
    TRY(plan(cluster, &options, &target));
    if (rolling_is_interrupted()) {
        return outcome_fail(OUTCOME_FAILED, "interrupted; nothing was changed");
    }
    TRY(stop_for_address(cluster, &target));
    TRY(node_settings_keep_network(cluster, &target));
    FOR_EACH_NODE (node, survey.answered) {
        TRY(configure(cluster, node, &target));
    }
    TRY(restart_nodes(cluster));
    TRY(require_done(cluster, target.network.revision));
    const struct hosts_network_text text = hosts_network_text(&cluster->hosts);
    printf("address %s, gateway %s, resolver %s, MTU %s\n", text.world_address, text.gateway,
           text.resolver, text.mtu);
    return OUTCOME_OK;
}

const struct command cmd_network_set = {
    .name = "network set",
    .form = "DIR [OPTIONS]",
    .summary = "change the world's address, gateway, resolver or MTU",
    .details =
        "For a cluster on hosts. Nodes restart one at a time, and connections stay open. For a new "
        "address all nodes stop: programs continue, but their connections end. A stopped cluster "
        "is started. If it is interrupted, run it again; without options it only finishes a "
        "change.",
    .options = {&address_option, &gateway_option, &resolver_option, &mtu_option},
    .example = "network set demo --resolver 192.168.1.53",
    .refresh = REFRESH_ALWAYS,
    .needs = NEEDS_HOSTS,
    .with = run_network_set,
};

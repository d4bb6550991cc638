/* `eidolon network set`: changes the world's address, gateway, resolver and MTU, and the timers,
 * and takes a clone online. */
#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/cluster/start.h"
#include "cluster-sim/command/network/background_process.h"
#include "cluster-sim/command/network/node_request.h"
#include "cluster-sim/command/nodes/create.h"
#include "cluster-sim/command/nodes/node_ops.h"
#include "cluster-sim/command/nodes/operation.h"
#include "cluster-sim/command/nodes/rolling.h"
#include "cluster-sim/command/rootfs/tls_services.h"
#include "cluster-sim/command/settings/change.h"
#include "cluster-sim/command/state/files.h"
#include "cluster-sim/command/state/hand_edit.h"
#include "cluster-sim/command/state/metal_module.h"
#include "cluster-sim/command/state/offline.h"
#include "replicate/agent/member.h"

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
static const struct command_option heartbeat_option = {
    "--heartbeat", "MS", .help = "interval of the leader's heartbeats", .fallback = "unchanged"};
static const struct command_option election_timeout_option = {
    "--election-timeout", "MS", .help = "how long followers wait for a silent leader",
    .fallback = "unchanged"};
static const struct command_option adaptive_option = {
    "--adaptive-timers", .help = "return to the default timers, which adapt to the network"};
static const struct command_option online_option = {
    "--online", .help = "let an offline clone reach the network, and be reached"};

static struct settings_change change = {.verb = VERB};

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
            if (change.status.nodes[node].answered &&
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

static enum outcome require_agent(const struct cluster *cluster, unsigned node)
{
    struct agent_settings *settings = &change.survey.of[node];
    if (node_ops(cluster)->read_settings(cluster, node, settings) != OUTCOME_OK) {
        return outcome_fail(OUTCOME_FAILED,
                            VERB " needs the agents of all nodes; nothing was changed; fix node "
                                 "%u, or replace it",
                            node);
    }
    change.survey.answered |= node_set_of(node);
    return OUTCOME_OK;
}

static enum outcome check_node(const struct cluster *wanted, unsigned node)
{
    static struct metal_module module;
    TRY(require_agent(wanted, node));
    if (!node_is_bare_metal(&change.status.nodes[node])) {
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

static enum outcome plan_network(const struct cluster *cluster, const struct hosts_options *options,
                                 bool goes_online)
{
    static struct cluster wanted;
    struct agent_settings *target = &change.target;
    struct hosts now = cluster->hosts;
    if (!hosts_take_network(&now, target->world_address, &target->network)) {
        return outcome_fail(OUTCOME_FAILED, "no node has a valid network; look at: %s status %s",
                            command_name(), cluster->shown);
    }
    wanted = *cluster;
    wanted.hosts = now;
    wanted.hosts.reach = goes_online ? hosts_reach_after(now.reach, false) : now.reach;
    TRY(hosts_change_network(&wanted.hosts, options));
    if (memcmp(&wanted.hosts, &now, sizeof now) == 0) {
        return OUTCOME_OK;
    }
    FOR_EACH_NODE (node, cluster->members) {
        TRY(check_node(&wanted, node));
    }
    TRY(check_addresses(&wanted, &now));
    const struct boot_network before = target->network;
    target->network = hosts_boot_network(&wanted.hosts);
    target->network.revision = before.revision;
    target->network.history = before.history;
    memcpy(target->world_address, wanted.hosts.world_address, sizeof target->world_address);
    return OUTCOME_OK;
}

/* --- Going online --- */

static bool world_runs(const struct cluster *cluster)
{
    status_collect(cluster, &change.status);
    return strcmp(change.status.world_state, "running") == 0;
}

/* No service may send the original's random numbers to the outside. */
static enum outcome restart_services(struct cluster *cluster)
{
    if (!world_runs(cluster)) {
        const enum outcome started = start_cluster(cluster, START_WHILE_PROGRESS);
        TRY(started == OUTCOME_DEGRADED ? OUTCOME_OK : started);
    }
    return tls_services_restart(cluster);
}

static enum outcome connect_at_start(const struct cluster *cluster)
{
    const int error = file_write(GOES_ONLINE_FILE, "", 0);
    TRY(error == 0 ? OUTCOME_OK : files_fail_write(cluster, GOES_ONLINE_FILE, error));
    puts(offline_describe_ending(cluster->shown));
    return OUTCOME_OK;
}

static enum outcome finish_online(const struct cluster *cluster)
{
    (void)unlink(GOES_ONLINE_FILE);
    return tls_services_start_stopped(cluster);
}

/* Its gateway keeps a local clone offline, so no node restarts. */
static enum outcome connect_local(struct cluster *cluster)
{
    if (cluster->hosts.reach == HOSTS_OFFLINE) {
        cluster->hosts.reach = HOSTS_ONLINE;
        const int error = cluster_write(cluster, "cluster");
        TRY(error == 0 ? OUTCOME_OK : files_fail_write(cluster, "cluster", error));
    }
    return background_process_reload(cluster);
}

/* --- Timers --- */

static bool sets_timers(const struct arguments *arguments)
{
    return arguments_has(arguments, &heartbeat_option) ||
           arguments_has(arguments, &election_timeout_option) ||
           arguments_has(arguments, &adaptive_option);
}

static enum outcome plan_timers(const struct cluster *cluster, const struct arguments *arguments,
                                struct agent_settings *wanted)
{
    wanted->heartbeat_ms = arguments_number(arguments, &heartbeat_option, wanted->heartbeat_ms);
    wanted->election_timeout_ms =
        arguments_number(arguments, &election_timeout_option, wanted->election_timeout_ms);
    wanted->timers_fixed = !arguments_has(arguments, &adaptive_option);
    if (!wanted->timers_fixed) {
        wanted->heartbeat_ms = BOOT_CONFIG_HEARTBEAT_MS;
        wanted->election_timeout_ms = BOOT_CONFIG_ELECTION_TIMEOUT_MS;
    }
    TRY(create_check_timers(wanted->heartbeat_ms, wanted->election_timeout_ms));
    FOR_EACH_NODE (node, cluster->members) {
        TRY(require_agent(cluster, node));
    }
    return OUTCOME_OK;
}

/* A follower's timeout must outlast the heartbeats of any leader, old or new. So all nodes first
 * get the shorter interval and the longer timeout. */
static void plan_transition(const struct agent_settings *wanted)
{
    struct agent_settings *target = &change.target;
    if (wanted->heartbeat_ms < target->heartbeat_ms) {
        target->heartbeat_ms = wanted->heartbeat_ms;
    }
    if (wanted->election_timeout_ms > target->election_timeout_ms) {
        target->election_timeout_ms = wanted->election_timeout_ms;
    }
    if (target->heartbeat_ms == wanted->heartbeat_ms &&
        target->election_timeout_ms == wanted->election_timeout_ms) {
        target->timers_fixed = wanted->timers_fixed;
    }
}

/* The nodes may have only those of the transition. */
static enum outcome refuse_unfinished_timers(const struct cluster *cluster)
{
    struct agent_operation record;
    operation_look(cluster, node_settings_reachable(cluster, &change.status), &record);
    const char *words = record.unfinished[OPERATION_SETTINGS];
    return strstr(words, heartbeat_option.name) == NULL &&
                   strstr(words, election_timeout_option.name) == NULL &&
                   strstr(words, adaptive_option.name) == NULL
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_FAILED, "a change of the timers needs its options: %s %s",
                              command_name(), words);
}

/* --- The command --- */

static void describe_options(const struct arguments *arguments)
{
    const struct command_option *const options[] = {
        &address_option,   &gateway_option,          &resolver_option, &mtu_option,
        &heartbeat_option, &election_timeout_option, &adaptive_option, &online_option};
    for (size_t at = 0; at < sizeof options / sizeof options[0]; at++) {
        const size_t used = strlen(change.options);
        const bool has_value = options[at] != &adaptive_option && options[at] != &online_option;
        if (arguments_has(arguments, options[at])) {
            (void)snprintf(change.options + used, sizeof change.options - used, " %s%s%s",
                           options[at]->name, has_value ? " " : "",
                           has_value ? arguments_option(arguments, options[at]) : "");
        }
    }
}

static enum outcome check_options(const struct cluster *cluster, const struct arguments *arguments,
                                  const struct hosts_options *options)
{
    struct hosts checked = cluster->hosts;
    if (arguments_has(arguments, &adaptive_option) &&
        (arguments_has(arguments, &heartbeat_option) ||
         arguments_has(arguments, &election_timeout_option))) {
        return outcome_fail(OUTCOME_USAGE, "--adaptive-timers has its own values; leave it out, or "
                                           "--heartbeat and --election-timeout");
    }
    const bool sets_network = options->world_address != NULL || options->gateway != NULL ||
                              options->resolver != NULL || options->mtu != NULL;
    const bool suits_local = sets_timers(arguments) || arguments_has(arguments, &online_option);
    TRY(sets_network || !suits_local ? placement_require_hosts(cluster, VERB) : OUTCOME_OK);
    TRY(hand_edit_refuse(cluster, VERB, options));
    return sets_network ? hosts_change_network(&checked, options) : OUTCOME_OK;
}

static void report(const struct cluster *cluster, const struct arguments *arguments)
{
    const char *reach = offline_describe(cluster->hosts.reach, cluster->shown);
    const struct hosts_network_text text = hosts_network_text(&cluster->hosts);
    if (placement_of(cluster)->has_agents) {
        printf("address %s, gateway %s, resolver %s, MTU %s\n", text.world_address, text.gateway,
               text.resolver, text.mtu);
    }
    if (reach != NULL || arguments_has(arguments, &online_option)) {
        puts(reach != NULL ? reach : "network: online");
    }
    if (sets_timers(arguments)) {
        printf("heartbeat %u ms, election timeout %u ms, %s\n", change.target.heartbeat_ms,
               change.target.election_timeout_ms,
               change.target.timers_fixed ? "fixed" : "adaptive");
    }
}

static enum outcome apply(struct cluster *cluster)
{
    TRY(settings_change_store(cluster, &change));
    status_collect(cluster, &change.status);
    if (change.status.leader == 0) {
        TRY(start_cluster(cluster, START_WHILE_PROGRESS));
        TRY(rolling_begin(cluster, &change.status, VERB, NULL)); /* for the signals */
    }
    return settings_change_restart(cluster, &change);
}

static enum outcome run_network_set(struct cluster *cluster, const struct arguments *arguments)
{
    const struct hosts_options options = {
        .world_address = arguments_option(arguments, &address_option),
        .gateway = arguments_option(arguments, &gateway_option),
        .resolver = arguments_option(arguments, &resolver_option),
        .mtu = arguments_option(arguments, &mtu_option),
    };
    const bool goes_online = arguments_has(arguments, &online_option);
    const bool has_agents = placement_of(cluster)->has_agents;
    const bool restarts = goes_online && cluster->hosts.reach == HOSTS_OFFLINE;
    TRY(check_options(cluster, arguments, &options));
    if (goes_online && !has_agents && !sets_timers(arguments)) {
        TRY(operation_claim(cluster, VERB));
        if (restarts && !world_runs(cluster)) {
            return connect_at_start(cluster);
        }
        TRY(restarts ? tls_services_restart(cluster) : OUTCOME_OK);
        TRY(connect_local(cluster));
        report(cluster, arguments);
        return finish_online(cluster);
    }
    TRY(restarts ? restart_services(cluster) : OUTCOME_OK);
    describe_options(arguments);
    TRY(rolling_begin(cluster, &change.status, VERB, NULL));
    TRY(change.options[0] == '\0' ? refuse_unfinished_timers(cluster) : OUTCOME_OK);
    TRY(settings_change_read(cluster, &change));
    TRY(has_agents ? plan_network(cluster, &options, goes_online) : OUTCOME_OK);
    struct agent_settings wanted = change.target;
    if (sets_timers(arguments)) {
        TRY(plan_timers(cluster, arguments, &wanted));
        if (change.status.leader != 0) {
            plan_transition(&wanted);
        } else {
            change.target = wanted;
        }
    }
    TRY(goes_online && !has_agents ? connect_local(cluster) : OUTCOME_OK);
    TRY(apply(cluster));
    wanted.network = change.target.network;
    if (!member_has_same_shared(&wanted, &change.target)) {
        progress("all nodes tolerate both the old and the new timers; each restarts once more");
        TRY(settings_change_read(cluster, &change));
        TRY(plan_timers(cluster, arguments, &wanted));
        change.target = wanted;
        TRY(apply(cluster));
    }
    report(cluster, arguments);
    TRY(operation_done(cluster, VERB));
    return goes_online ? finish_online(cluster) : OUTCOME_OK;
}

const struct command cmd_network_set = {
    .name = "network set",
    .form = "DIR [OPTIONS]",
    .summary = "change the world's network or the timers, or take a clone online",
    .details = "--online first restarts the services that use TLS. A local cluster has only the "
               "timers and --online, which restarts and starts no node there. "
               "Otherwise nodes restart one at a time, and connections stay open. "
               "For a new address all nodes stop: programs continue, but their connections end. A "
               "stopped cluster is started. If it is interrupted, run it again; without options "
               "it only finishes a change.",
    .options = {&address_option, &gateway_option, &resolver_option, &mtu_option, &heartbeat_option,
                &election_timeout_option, &adaptive_option, &online_option},
    .example = "network set demo --resolver 192.168.1.53",
    .refresh = REFRESH_ALWAYS,
    .with = run_network_set,
};

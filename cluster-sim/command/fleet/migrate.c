/* `eidolon migrate`: takes a local cluster onto hosts.
 *
 * It stops the nodes, writes their world to a new cluster in MIGRATION_NEW as `restore` would,
 * swaps that into DIR, and deploys it. The swap (state/swap.h) is the only commit point. Before it
 * no host has anything, and after it the old disks cannot start, so the two never both run. */
#include <arpa/inet.h>
#include <net/if.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/cluster/create_command.h"
#include "cluster-sim/command/cluster/start.h"
#include "cluster-sim/command/disks/first_world.h"
#include "cluster-sim/command/fleet/migrate_copy.h"
#include "cluster-sim/command/history/history.h"
#include "cluster-sim/command/network/background_process.h"
#include "cluster-sim/command/network/forward_rule.h"
#include "cluster-sim/command/nodes/agents/port.h"
#include "cluster-sim/command/nodes/hosts/check.h"
#include "cluster-sim/command/nodes/hosts/survey.h"
#include "cluster-sim/command/nodes/lifecycle.h"
#include "cluster-sim/command/nodes/node_ops.h"
#include "cluster-sim/command/nodes/operation.h"
#include "cluster-sim/command/nodes/roster/client.h"
#include "cluster-sim/command/rootfs/inner_cluster.h"
#include "cluster-sim/command/state/files.h"
#include "cluster-sim/command/state/offline.h"
#include "cluster-sim/command/state/roster_file.h"
#include "cluster-sim/command/state/ssh_keys.h"
#include "cluster-sim/command/state/swap.h"

extern const struct command cmd_deploy;

static const struct command_option bridge_option = {
    "--bridge", "BRIDGE", .help = "the bridge on the hosts that the nodes connect to",
    .fallback = "br0"};
static const struct command_option delete_option = {
    "--delete-old",
    .help = "afterwards, on its own: delete the old disks with their restore points"};

static struct cluster_status status;

static enum outcome reload(struct cluster *cluster)
{
    return cluster_reload(cluster)
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_FAILED, "cannot read %s/cluster; try again", cluster->shown);
}

/* --- Checks --- */

static enum outcome check_local(struct cluster *cluster)
{
    if (access(MIGRATION_LOCAL, F_OK) == 0) {
        return outcome_fail(OUTCOME_FAILED,
                            "%s/" MIGRATION_LOCAL " exists already; move it away, then try again",
                            cluster->shown);
    }
    if (access("isolated", F_OK) == 0) {
        return outcome_fail(OUTCOME_FAILED,
                            "the world is cut off from the network, and on hosts it would not be; "
                            "if that is what you want, delete %s/isolated",
                            cluster->shown);
    }
    TRY(files_require_room(cluster, "migrate"));
    TRY(roster_client_refresh(cluster, &status));
    return strcmp(status.world_state, "stopped") == 0
               ? status_require_world(cluster, &status, "migrate")
               : OUTCOME_OK;
}

static enum outcome check_hosts(const struct cluster *cluster, struct hosts *hosts,
                                const char *bridge)
{
    for (unsigned at = 0; at < hosts->count; at++) {
        TRY(host_check(cluster, hosts->names[at], bridge, cluster->memory_mib, 0));
    }
    return agent_port_choose_common(hosts);
}

/* The hosts must be able to take the bundles, whose size is only known now. */
static enum outcome check_space(const struct hosts *hosts)
{
    static struct host_survey survey;
    struct stat world = {0};
    (void)stat(MIGRATION_NEW "/" FIRST_WORLD_FILE, &world);
    const uint64_t needed_kib = (2 * (uint64_t)world.st_size + COMMAND_FREE_BYTES_MIN) >> 10;
    for (unsigned at = 0; at < hosts->count; at++) {
        const int end = host_survey_take(hosts->names[at], &survey);
        TRY(end == 0 ? OUTCOME_OK : host_survey_explain(hosts->names[at], end));
        if (survey.free_kib < needed_kib) {
            return outcome_fail(OUTCOME_FAILED,
                                "%s needs %llu MiB free for " HOSTS_NODE_DIRECTORIES
                                ", and has %llu; free some space there, then try again",
                                hosts->names[at], (unsigned long long)needed_kib >> 10,
                                (unsigned long long)survey.free_kib >> 10);
        }
    }
    return OUTCOME_OK;
}

/* --- Up to the commit point --- */

/* The background process ends last: it holds the clients' connections, in case this fails. */
static enum outcome replace_locked(struct cluster *cluster, const struct create_options *place)
{
    progress("stopping the local nodes, and copying the world");
    TRY(node_ops(cluster)->halt_all(cluster, "stopped by `eidolon migrate`"));
    TRY(migrate_copy(cluster, place));
    TRY(check_space(&place->hosts));
    if (!background_process_end()) {
        return outcome_fail(OUTCOME_FAILED, "the background process of %s does not end",
                            cluster->shown);
    }
    background_process_keep_ports();
    return swap_to_hosts(cluster);
}

static void restart_local(struct cluster *cluster)
{
    FOR_EACH_NODE (node, cluster->members) {
        if (status.nodes[node].pid != 0 && lifecycle_node_start(cluster, node) != OUTCOME_OK) {
            progress("node %u stays down; to start it: %s start %s", node, command_name(),
                     cluster->shown);
        }
    }
    progress("%s stays on this machine", cluster->shown);
}

static enum outcome replace(struct cluster *cluster, const struct create_options *place)
{
    int lock = -1;
    TRY(inner_cluster_tidy(cluster, false));
    TRY(swap_lock(cluster, &lock));
    enum outcome outcome = cluster_lock(cluster);
    outcome = outcome == OUTCOME_OK ? replace_locked(cluster, place) : outcome;
    cluster_unlock(cluster);
    if (outcome != OUTCOME_OK && !swap_is_pending()) {
        destroy_leftovers(MIGRATION_NEW);
        restart_local(cluster);
    }
    close(lock);
    return outcome == OUTCOME_OK ? reload(cluster) : outcome;
}

/* --- After it: each step can be repeated --- */

static enum outcome check_resumable(const struct cluster *cluster, struct hosts wanted)
{
    wanted.agent_port = wanted.is_port_fixed != 0 ? wanted.agent_port : cluster->hosts.agent_port;
    wanted.is_port_fixed = wanted.has_witness = 0;
    if (access(MIGRATION_LOCAL, F_OK) == 0 &&
        memcmp(&wanted, &cluster->hosts, sizeof wanted) == 0) {
        return OUTCOME_OK;
    }
    return outcome_fail(OUTCOME_USAGE,
                        "%s is a cluster on hosts already; `deploy` installs its nodes, `node "
                        "replace` changes a host, and `network set` its address",
                        cluster->shown);
}

static enum outcome drop_udp_forwards(const struct cluster *cluster)
{
    static struct forward_rules rules;
    int error = forward_rules_read(FORWARDS_FILE, &rules);
    for (unsigned at = 0; error == 0 && at < rules.count; at++) {
        if (rules.all[at].is_udp) {
            progress("the forward to UDP port %u is removed; use the world's address instead",
                     (unsigned)rules.all[at].port);
            error = forward_rules_replace(FORWARDS_FILE, &rules.all[at], NULL);
        }
    }
    return error == 0 ? OUTCOME_OK : files_fail_write(cluster, FORWARDS_FILE, error);
}

static enum outcome deploy_and_start(struct cluster *cluster, const char *bridge)
{
    char directory[] = ".", option[] = "--bridge", name[IFNAMSIZ];
    char *words[] = {directory, option, name, NULL};
    struct arguments arguments;
    text_copy(name, sizeof name, bridge);
    TRY(drop_udp_forwards(cluster));
    TRY(arguments_take(&arguments, &cmd_deploy, 3, words));
    TRY(cmd_deploy.with(cluster, &arguments));
    TRY(start_cluster(cluster, START_WHILE_PROGRESS));
    history_begin(cluster);
    return OUTCOME_OK;
}

static void report_other_admins(void)
{
    static struct roster old;
    struct identity owner;
    if (roster_file_read(MIGRATION_LOCAL "/" ROSTER_FILE, &old) != 0 ||
        ssh_keys_read_owner(&owner) != 0) {
        return;
    }
    for (unsigned at = 0; at < ROSTER_ADMINS_MAX; at++) {
        const struct roster_admin *admin = &old.head.admins[at];
        if (admin->name[0] != 0 && admin != roster_find_admin(&old.head, owner.public_key)) {
            progress("the administrator %.*s has no access until you repeat `admin add`",
                     ROSTER_ADMIN_NAME_BYTES, admin->name);
        }
    }
    identity_wipe(&owner);
}

static void report(const struct cluster *cluster)
{
    char address[INET_ADDRSTRLEN];
    (void)inet_ntop(AF_INET, cluster->hosts.world_address, address, sizeof address);
    progress("not migrated: connections, restore points, events, settings of single nodes, and "
             "forwards without a chosen local port");
    report_other_admins();
    progress("the old disks cannot start; they hold the only copy of the old restore points, and "
             "stay in %s/" MIGRATION_LOCAL " until: %s migrate %s --delete-old",
             cluster->shown, command_name(), cluster->shown);
    offline_report(cluster->hosts.reach, cluster->shown);
    printf("%s runs on its hosts; its programs' ports are %s to the network at %s\n",
           cluster->shown, cluster->hosts.reach == HOSTS_OFFLINE ? "closed" : "open", address);
}

static enum outcome delete_old(struct cluster *cluster, const struct arguments *arguments)
{
    for (const struct command_option *const *at = arguments->command->options; *at != NULL; at++) {
        if (*at != &delete_option && arguments_has(arguments, *at)) {
            return outcome_fail(OUTCOME_USAGE, "--delete-old is a step of its own; leave %s out",
                                (*at)->name);
        }
    }
    if (!placement_of(cluster)->has_agents || access(MIGRATION_LOCAL, F_OK) != 0) {
        return outcome_fail(OUTCOME_NOT_FOUND, "%s has no disks from before a migration",
                            cluster->shown);
    }
    TRY(roster_client_refresh(cluster, &status));
    if (status.state != CLUSTER_OK) {
        return outcome_fail(
            OUTCOME_FAILED, "the old disks stay while the state of %s is %s; see: %s status %s",
            cluster->shown, cluster_state_name(status.state), command_name(), cluster->shown);
    }
    destroy_leftovers(MIGRATION_LOCAL);
    if (access(MIGRATION_LOCAL, F_OK) == 0) {
        return outcome_fail(OUTCOME_FAILED,
                            "%s/" MIGRATION_LOCAL " holds other files or cannot be removed; look "
                            "into it and remove it yourself",
                            cluster->shown);
    }
    puts("the old disks are deleted");
    return OUTCOME_OK;
}

static enum outcome run_migrate(struct cluster *cluster, const struct arguments *arguments)
{
    struct create_options place = {0};
    const char *bridge = arguments_option(arguments, &bridge_option);
    bridge = bridge != NULL ? bridge : bridge_option.fallback;
    if (arguments_has(arguments, &delete_option)) {
        return delete_old(cluster, arguments);
    }
    TRY(host_check_bridge_name(bridge));
    TRY(create_take_place(arguments, &place));
    if (place.hosts.count == 0) {
        return outcome_fail(OUTCOME_USAGE,
                            "migrate needs --hosts, --world-address and --gateway; see: %s help "
                            "migrate",
                            command_name());
    }
    TRY(operation_claim(cluster, "migrate"));
    TRY(reload(cluster));
    place.hosts.reach = cluster->hosts.reach;
    if (placement_of(cluster)->has_agents) {
        TRY(check_resumable(cluster, place.hosts));
    } else {
        TRY(check_local(cluster));
        TRY(check_hosts(cluster, &place.hosts, bridge));
        TRY(replace(cluster, &place));
    }
    const enum outcome outcome = deploy_and_start(cluster, bridge);
    if (outcome != OUTCOME_OK) {
        return outcome_fail(outcome, "the migration is not finished, and nothing is lost; fix the "
                                     "cause, then run the same command again");
    }
    report(cluster);
    return OUTCOME_OK;
}

const struct command cmd_migrate = {
    .name = "migrate",
    .form = "DIR [OPTIONS]",
    .summary = "take a local cluster onto hosts, with its running programs",
    .details = "Needs --hosts, and access to them as for `deploy`. Programs pause while the world "
               "is copied, and their connections end. Restore points stay on the old disks, which "
               "are kept but cannot start. If it is interrupted, run it again.",
    .options = {&delete_option, &bridge_option, PLACE_OPTIONS},
    .example = "migrate demo --hosts a,b,c --world-address 10.0.0.9/24 --gateway none",
    .with = run_migrate,
};

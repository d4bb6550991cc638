/* `eidolon deploy`: copies each host's bundle and installs its node, over the user's own ssh.
 * With --code, it installs one node on a bare machine (install/machine.h). */
#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/progress.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/disks/bundle.h"
#include "cluster-sim/command/fleet/members/members.h"
#include "cluster-sim/command/install/hosted.h"
#include "cluster-sim/command/install/inherit.h"
#include "cluster-sim/command/install/machine.h"
#include "cluster-sim/command/nodes/agents/agents.h"
#include "cluster-sim/command/nodes/agents/port.h"
#include "cluster-sim/command/nodes/hosts/check.h"
#include "cluster-sim/command/nodes/node_settings.h"
#include "cluster-sim/command/nodes/operation.h"
#include "cluster-sim/command/nodes/roster/agent.h"
#include "cluster-sim/command/settings/change.h"
#include "cluster-sim/command/state/cluster.h"
#include "cluster-sim/command/state/placement.h"
#include "cluster-sim/command/status/status_advice.h"

static const struct command_option force_option = {
    "--force", .help = "install even from an outdated DIR; with --code, also on a disk that is "
                       "failing or may hold the world's only copy"};

enum {
    POLL_MS = 250,
    CATCH_UP_MS = 120000, /* a large world takes longer, and needs no command to wait for it */
};

static struct cluster_status status;

/* Hosts can be selected by the arguments after DIR; none means all. */
static bool names_host(const char *word, const char *host)
{
    return strcmp(word, host) == 0 || strcmp(word, hosts_address_of(host)) == 0;
}

static bool is_wanted(const struct arguments *arguments, const char *host)
{
    bool wanted = arguments->word_count == 1;
    for (int at = 1; at < arguments->word_count; at++) {
        wanted |= names_host(arguments->words[at], host);
    }
    return wanted;
}

/* The first HOST that DIR does not know, or NULL. */
static const char *find_stranger(const struct cluster *cluster, const struct arguments *arguments)
{
    for (int at = 1; at < arguments->word_count; at++) {
        bool is_known = false;
        FOR_EACH_NODE (node, cluster->members) {
            is_known |= names_host(arguments->words[at], cluster->hosts.names[node - 1]);
        }
        if (!is_known) {
            return arguments->words[at];
        }
    }
    return NULL;
}

static enum outcome check_hosts(const struct cluster *cluster, const struct arguments *arguments)
{
    const char *stranger = find_stranger(cluster, arguments);
    return stranger == NULL
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_NOT_FOUND,
                              "`%s` is none of the hosts of %s; they are in %s/cluster", stranger,
                              cluster->shown, cluster->shown);
}

/* All hosts that DIR knows may have been replaced. Then `host` can name the present ones. */
static enum outcome ask_stranger(struct cluster *cluster, const char *host)
{
    static struct roster roster;
    char reason[REASON_BYTES_MAX];
    if (host == NULL || status.leader != 0 || !hosts_is_name(host)) {
        return OUTCOME_OK;
    }
    if (agent_roster_search(cluster, host, &roster, reason) != STATUS_OK) {
        progress("no roster from %s: %s", host, reason);
        return OUTCOME_OK;
    }
    TRY(roster_client_adopt(cluster, &roster, host));
    return roster_client_refresh(cluster, &status);
}

/* Before the first node was seen, no host has anything to lose. */
static enum outcome refresh(struct cluster *cluster, const struct arguments *arguments, bool force,
                            node_set *known)
{
    *known = 0;
    FOR_EACH_NODE (node, cluster->members) {
        *known |= bundle_node_is_known(node) ? node_set_of(node) : 0;
    }
    const node_set unknown = cluster->members & ~*known;
    if (*known != 0) {
        /* A `host` line may have been edited. If this fails, the refresh reports it. */
        static struct background_call call;
        const enum status reloaded =
            background_request(&call, COMMAND_CONTROL_DEADLINE_MS, "reload");
        (void)reloaded;
        TRY(roster_client_refresh(cluster, &status));
        TRY(ask_stranger(cluster, find_stranger(cluster, arguments)));
        if (!force) {
            node_settings_refresh(cluster, &status, false);
        }
        *known = cluster->members & ~unknown;
    }
    return OUTCOME_OK;
}

static enum outcome revoke_machine(struct cluster *cluster, struct cluster_status *current,
                                   unsigned node)
{
    return members_revoke(cluster, current, node_set_of(node), MACHINE_INSTALLED);
}

/* Until a new member votes, or is a ready spare, the cluster has no more redundancy than before. */
static void await_catch_up(const struct cluster *cluster, unsigned node)
{
    const struct node_status *about = &status.nodes[node];
    const uint64_t deadline_ms = clock_ms() + CATCH_UP_MS;
    for (;; sleep_ms(POLL_MS)) {
        status_collect(cluster, &status);
        if (about->voter || about->roster.is_ready || status_awaits_vote(&status, node)) {
            return;
        }
        if (clock_ms() > deadline_ms) {
            progress("warning: node %u does not vote yet; stop no other node until this says ok: "
                     "%s status %s",
                     node, command_name(), cluster->shown);
            return;
        }
        if (progress_is_due()) {
            progress("node %u is receiving the world", node);
        }
    }
}

static enum outcome deploy_machine(struct cluster *cluster, unsigned node,
                                   const struct install_options *options, bool has_run)
{
    TRY(machine_install(cluster, node, options, has_run ? revoke_machine : NULL));
    if (status.leader != 0) {
        await_catch_up(cluster, node);
    }
    progress("node %u runs at %s; when all nodes are installed: %s start %s", node,
             placement_host(cluster, node), command_name(), cluster->shown);
    return OUTCOME_OK;
}

/* `nodes` have run before. Those whose hosts are blank now may still exist on other machines. */
static enum outcome revoke_hosts(struct cluster *cluster, node_set nodes, bool force)
{
    node_set blank = 0;
    FOR_EACH_NODE (node, nodes) {
        const enum host_content content =
            status.nodes[node].host_silent ? host_check_content(cluster, node) : HOST_MAY_HAVE_NODE;
        blank |= content == HOST_BLANK ? node_set_of(node) : 0;
    }
    if (blank != 0 && !force && roster_client_is_unconfirmed(cluster, &status)) {
        return outcome_fail(
            OUTCOME_FAILED,
            "deploy refused: %s has lost its node, and no agent confirms that %s is "
            "current; nothing was changed; switch on or deploy another host first; "
            "if all were replaced, name a current one: %s deploy %s HOST; to "
            "install a blank node anyway, add --force",
            placement_host(cluster, node_set_next(blank, 0)), cluster->shown, command_name(),
            cluster->shown);
    }
    return blank != 0 ? members_revoke(cluster, &status, blank, MACHINE_HOSTED) : OUTCOME_OK;
}

static node_set select_nodes(const struct cluster *cluster, const struct arguments *arguments)
{
    node_set nodes = 0;
    FOR_EACH_NODE (node, cluster->members) {
        if (arguments->word_count == 1 && machine_kind_recall(node) != MACHINE_HOSTED) {
            progress("node %u is skipped: it runs on bare metal", node);
        } else if (is_wanted(arguments, cluster->hosts.names[node - 1])) {
            nodes |= node_set_of(node);
        }
    }
    return nodes;
}

static bool would_replace_disk(const struct cluster *cluster, unsigned node)
{
    return status.nodes[node].host_silent && bundle_replaces_disk(node) &&
           host_check_content(cluster, node) == HOST_HAS_NODE;
}

/* A disk from before `recover` may be the only one with the last changes of that time. It is erased
 * only if its host is named; one whose node has kept its identity also needs `force`. */
static node_set find_spared(const struct cluster *cluster, const struct arguments *arguments,
                            node_set nodes, bool force)
{
    const bool is_named = arguments->word_count > 1;
    node_set spared = 0;
    FOR_EACH_NODE (node, nodes) {
        const char *host = hosts_address_of(cluster->hosts.names[node - 1]);
        char directory[HOSTS_NODE_DIRECTORY_BYTES];
        if (is_named && (force || status.nodes[node].host_silent)) {
            continue;
        }
        if (status_is_suspended(&status, node)) {
            progress("node %u is skipped, and keeps its disk:", node);
            status_advise_suspended(cluster, &status, node, stderr);
            spared |= node_set_of(node);
        } else if (would_replace_disk(cluster, node)) {
            progress("node %u is skipped: %s has a disk that may be from before a `recover`; to "
                     "save it, as root there: eidolon backup %s FILE; then let it join with a "
                     "blank disk: %s deploy %s %s",
                     node, host, hosts_node_directory(cluster->id, node, directory), command_name(),
                     cluster->shown, host);
            spared |= node_set_of(node);
        }
    }
    return spared;
}

static enum outcome settle_port(struct cluster *cluster, const struct arguments *arguments)
{
    node_set nodes = 0;
    FOR_EACH_NODE (node, cluster->members) {
        if (machine_kind_recall(node) != MACHINE_HOSTED) {
            return OUTCOME_OK; /* its boot medium has the port */
        }
        nodes |= is_wanted(arguments, cluster->hosts.names[node - 1]) ? node_set_of(node) : 0;
    }
    return agent_port_settle(cluster, nodes);
}

/* An edit of `accel` is a change of settings: one at a time, and older bundles are refused. */
static enum outcome revise_accel(struct cluster *cluster, node_set nodes)
{
    struct settings_survey survey;
    node_settings_survey(cluster, nodes & node_settings_reachable(cluster, &status), &survey);
    if ((survey.accels & ~(1u << cluster->accel)) == 0) {
        return OUTCOME_OK;
    }
    TRY(operation_claim_repair(cluster, "deploy"));
    return settings_change_revise(cluster, "deploy", "");
}

/* A host may have been blank. */
static void pass_monitor_key(const struct cluster *cluster, node_set nodes)
{
    if (nodes != 0) {
        status_collect(cluster, &status);
    }
    FOR_EACH_NODE (node, nodes) {
        if (!status.nodes[node].host_silent) {
            (void)inherit_monitor_key(cluster, &status, node);
        }
    }
}

/* Hosts that fail do not keep the others from it; each is said, with what to do. */
static enum outcome deploy_command(struct cluster *cluster, const struct arguments *arguments)
{
    struct install_options options;
    enum outcome worst = OUTCOME_OK;
    node_set known;
    TRY(install_options_parse(arguments, (unsigned)arguments->word_count - 1, &options));
    options.force = arguments_has(arguments, &force_option);
    TRY(refresh(cluster, arguments, options.force, &known));
    TRY(check_hosts(cluster, arguments));
    node_set nodes = select_nodes(cluster, arguments);
    if (options.code != NULL) {
        return deploy_machine(cluster, node_set_next(nodes, 0), &options, (nodes & known) != 0);
    }
    const node_set spared = find_spared(cluster, arguments, nodes, options.force);
    nodes &= ~spared;
    if (known != 0 && !options.force) {
        TRY(agents_require_current(cluster, &status, "deploy", true));
        TRY(revise_accel(cluster, nodes));
    }
    TRY(revoke_hosts(cluster, nodes & known, options.force));
    TRY(settle_port(cluster, arguments));
    FOR_EACH_NODE (node, nodes) {
        const enum outcome outcome = hosted_install(cluster, node, options.bridge, options.force);
        worst = worst == OUTCOME_FAILED || outcome == OUTCOME_OK ? worst : outcome;
    }
    if (worst != OUTCOME_OK) {
        return worst;
    }
    if (spared != 0) {
        return outcome_fail(OUTCOME_DEGRADED, "not all nodes are installed (see the reason above)");
    }
    pass_monitor_key(cluster, nodes & known);
    TRY(node_settings_note_accel(cluster));
    progress("the nodes are installed; check them: %s status %s", command_name(), cluster->shown);
    return OUTCOME_OK;
}

const struct command cmd_deploy = {
    .name = "deploy",
    .form = "DIR [HOST...] [OPTIONS]",
    .summary = "install the nodes on their hosts, or on bare machines",
    .details = "For a cluster that was created with --hosts. Runs `node install` over ssh on each "
               "HOST; if none is named, on all hosts but those with a disk from before `recover`. "
               "Each host needs eidolon, and a login as root or "
               "sudo without a password. It refuses if DIR is an outdated copy; if all its hosts "
               "were replaced, a current HOST updates it. A node that has "
               "run before gets a new key on a blank machine. With --code, it "
               "writes the node HOST and the cluster's keys to a disk of a machine that was booted "
               "from `image --generic`, and waits until the node answers.",
    .options = {&install_bridge_option, &force_option, &install_code_option,
                &install_address_option, &install_disk_option, &install_erase_option},
    .example = "deploy demo --bridge br1",
    .needs = NEEDS_HOSTS,
    .with = deploy_command,
};

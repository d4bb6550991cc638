/* `eidolon deploy`: copies each host's bundle and installs its node, over the user's own ssh.
 * With --code, it installs one node on a bare machine (install/machine.h). */
#include <net/if.h>
#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/disks/bundle.h"
#include "cluster-sim/command/nodes/agent_port.h"
#include "cluster-sim/command/nodes/agents.h"
#include "cluster-sim/command/nodes/host_shell.h"
#include "cluster-sim/command/state/cluster.h"
#include "cluster-sim/command/state/files.h"
#include "cluster-sim/command/state/placement.h"
#include "cluster-sim/command/verbs/install/machine.h"

static const struct command_option bridge_option = {
    "--bridge", "BRIDGE", .help = "the bridge on the hosts that the nodes connect to",
    .fallback = "br0"};
static const struct command_option force_option = {
    "--force", .help = "install even from an outdated DIR; with --code, also on a disk that is "
                       "failing or may hold the world's only copy"};
static const struct command_option code_option = {
    "--code", "CODE", .help = "install on the bare machine whose screen shows this code",
    .fallback = "install over ssh"};
static const struct command_option address_option = {
    "--address", "ADDRESS", .help = "the address on that screen", .fallback = "HOST"};
static const struct command_option disk_option = {
    "--disk", "SERIAL", .help = "the blank disk to install on", .fallback = "the only one"};
static const struct command_option erase_option = {
    "--erase", "SERIAL", .help = "install on this disk, and destroy the data on it",
    .fallback = "none"};

/* The bundle goes through standard input, so it appears in no command line. The only user input in
 * the script is the bridge's name, which has no shell metacharacters. */
static const char script[] =
    HOST_SHELL_BEGIN "command -v qemu-system-x86_64 >/dev/null || exit 92; "
                     "file=$(mktemp) && cat >\"$file\" || exit 94; "
                     "$as \"$eidolon\" node install \"$file\" --bridge %s%s; "
                     "status=$?; rm -f \"$file\"; exit $status" HOST_SHELL_END;

/* Hosts up to release 0.8 do not know the option, and do not need it. */
static const char force_word[] =
    " $(\"$eidolon\" help node install | grep -o -e --force | head -1)";

/* The name of a bridge goes into the script, so it has plain letters only. */
static enum outcome check_bridge(const char *bridge)
{
    static const char letters[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
    size_t bytes = strlen(bridge);
    return bytes == 0 || bytes >= IFNAMSIZ || bridge[0] == '-' || strspn(bridge, letters) != bytes
               ? outcome_fail(OUTCOME_USAGE, "`%s` is not a valid bridge name", bridge)
               : OUTCOME_OK;
}

/* What to do about how the host ended. */
static enum outcome explain(const struct cluster *cluster, unsigned node, int end,
                            const char *bridge)
{
    const char *host = cluster->hosts.names[node - 1];
    char bundle[COMMAND_HOST_NAME_BYTES_MAX + 8];
    bundle_name(cluster, node, bundle);
    switch (end) {
    case OUTCOME_OK:
        return OUTCOME_OK;
    case OUTCOME_DEGRADED:
        return outcome_fail(OUTCOME_DEGRADED,
                            "node %u is installed on %s and does not run (see the reason above); "
                            "all nodes there: ssh %s systemctl list-units 'eidolon-*'",
                            node, host, host);
    case HOST_SHELL_NO_QEMU:
        return outcome_fail(OUTCOME_FAILED,
                            "%s has no QEMU: ssh -t %s sudo apt-get install qemu-system-x86; then "
                            "try again",
                            host, host);
    case HOST_SHELL_NO_ROOT:
        return outcome_fail(OUTCOME_FAILED,
                            "%s wants a password before you are root there; carry the file: scp "
                            "%s/%s %s: && ssh -t %s sudo eidolon node install %s --bridge %s",
                            host, cluster->shown, bundle, host, host, bundle, bridge);
    case HOST_SHELL_NO_ROOM:
        return outcome_fail(OUTCOME_FAILED, "%s has no space for the bundle in its /tmp", host);
    default:
        return host_shell_explain(host, end) == OUTCOME_OK
                   ? outcome_fail(OUTCOME_FAILED,
                                  "node %u is not installed on %s (see the reason above)", node,
                                  host)
                   : OUTCOME_FAILED;
    }
}

static enum outcome deploy_node(const struct cluster *cluster, unsigned node, const char *bridge,
                                bool force)
{
    char command[sizeof script + IFNAMSIZ + sizeof force_word], kernel[NODE_PATH_BYTES];
    char bundle[COMMAND_HOST_NAME_BYTES_MAX + 8];
    const char *host = cluster->hosts.names[node - 1];
    /* Include changes to the directory since `create`. */
    int error = bundle_write(cluster, node, node_path(kernel, node, "kernel.elf"));
    if (error != 0) {
        return outcome_fail(OUTCOME_FAILED, "cannot write the bundle of %s in %s: %s", host,
                            cluster->shown, strerror(error));
    }
    (void)snprintf(command, sizeof command, script, bridge, force ? force_word : "");
    progress("%s: node %u", host, node);
    int end = host_shell_run(host, command, bundle_name(cluster, node, bundle));
    if (end == OUTCOME_OK || end == OUTCOME_DEGRADED) {
        bundle_node_was_seen(cluster, node); /* its first disk is made */
    }
    return explain(cluster, node, end, bridge);
}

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

static enum outcome check_hosts(const struct cluster *cluster, const struct arguments *arguments)
{
    for (int at = 1; at < arguments->word_count; at++) {
        bool is_known = false;
        FOR_EACH_NODE (node, cluster->members) {
            is_known |= names_host(arguments->words[at], cluster->hosts.names[node - 1]);
        }
        if (!is_known) {
            return outcome_fail(OUTCOME_NOT_FOUND,
                                "`%s` is none of the hosts of %s; they are in %s/cluster",
                                arguments->words[at], cluster->shown, cluster->shown);
        }
    }
    return OUTCOME_OK;
}

/* Before the first node was seen, no host has anything to lose. */
static enum outcome check_current(const struct cluster *cluster)
{
    static struct cluster_status status;
    FOR_EACH_NODE (node, cluster->members) {
        if (bundle_node_is_known(node)) {
            status_collect(cluster, &status);
            return agents_require_current(cluster, &status, "deploy", true);
        }
    }
    return OUTCOME_OK;
}

static enum outcome check_options(const struct arguments *arguments)
{
    if (!arguments_has(arguments, &code_option)) {
        return arguments_has(arguments, &address_option) ||
                       arguments_has(arguments, &disk_option) ||
                       arguments_has(arguments, &erase_option)
                   ? outcome_fail(OUTCOME_USAGE, "--address, --disk and --erase are for a bare "
                                                 "machine; add the --code on its screen")
                   : OUTCOME_OK;
    }
    if (arguments_has(arguments, &bridge_option)) {
        return outcome_fail(OUTCOME_USAGE, "a bare machine has no bridge; leave --bridge out");
    }
    return arguments->word_count == 2
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_USAGE, "--code installs one machine; name exactly one HOST");
}

/* HOST has passed check_hosts. */
static enum outcome deploy_machine(const struct cluster *cluster, const struct arguments *arguments)
{
    const struct machine_options options = {
        .code = arguments_option(arguments, &code_option),
        .address = arguments_option(arguments, &address_option),
        .disk = arguments_option(arguments, &disk_option),
        .erase = arguments_option(arguments, &erase_option),
        .force = arguments_has(arguments, &force_option),
    };
    unsigned node = 1;
    while (!is_wanted(arguments, cluster->hosts.names[node - 1])) {
        node++;
    }
    return machine_install(cluster, node, &options);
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

/* Hosts that fail do not keep the others from it; each is said, with what to do. */
static enum outcome deploy_command(struct cluster *cluster, const struct arguments *arguments)
{
    const char *bridge = arguments_option(arguments, &bridge_option);
    const bool force = arguments_has(arguments, &force_option);
    enum outcome worst = OUTCOME_OK;
    bridge = bridge == NULL ? "br0" : bridge;
    TRY(check_bridge(bridge));
    TRY(check_options(arguments));
    if (!placement_of(cluster)->has_agents) {
        return outcome_fail(OUTCOME_USAGE,
                            "the nodes of %s run on this machine; hosts are named when a cluster "
                            "is created: %s create DIR --hosts a,b,c ...",
                            cluster->shown, command_name());
    }
    TRY(check_hosts(cluster, arguments));
    if (arguments_has(arguments, &code_option)) {
        return deploy_machine(cluster, arguments);
    }
    if (!force) {
        TRY(check_current(cluster));
    }
    TRY(settle_port(cluster, arguments));
    FOR_EACH_NODE (node, cluster->members) {
        if (arguments->word_count == 1 && machine_kind_recall(node) != MACHINE_HOSTED) {
            progress("node %u is skipped: it runs on bare metal", node);
        } else if (is_wanted(arguments, cluster->hosts.names[node - 1])) {
            enum outcome outcome = deploy_node(cluster, node, bridge, force);
            worst = worst == OUTCOME_FAILED || outcome == OUTCOME_OK ? worst : outcome;
        }
    }
    if (worst != OUTCOME_OK) {
        return worst;
    }
    progress("the nodes are installed; check them: %s status %s", command_name(), cluster->shown);
    return OUTCOME_OK;
}

const struct command cmd_deploy = {
    .name = "deploy",
    .form = "DIR [HOST...] [OPTIONS]",
    .summary = "install the nodes on their hosts, or on bare machines",
    .details = "For a cluster that was created with --hosts. Runs `node install` over ssh on each "
               "HOST, or "
               "on all hosts if none is named. Each host needs eidolon, and a login as root or "
               "sudo without a password. It refuses if DIR is an outdated copy. With --code, it "
               "writes the node HOST and the cluster's keys to a disk of a machine that was booted "
               "from `image --generic`, and waits until the node answers.",
    .options = {&bridge_option, &force_option, &code_option, &address_option, &disk_option,
                &erase_option},
    .example = "deploy demo --bridge br1",
    .with = deploy_command,
};

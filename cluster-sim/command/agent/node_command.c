/* The commands that run on a host: `eidolon node run|install|uninstall`. */
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/agent/agent.h"
#include "cluster-sim/command/agent/host_wire.h"
#include "cluster-sim/command/agent/install.h"
#include "cluster-sim/command/agent/node_directory.h"
#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/disks/bundle.h"

static const struct command_option install_force_option = {
    "--force",
    .help = "replace the keys, sizes and kernel of an installed node, even by older ones"};
static const struct command_option bridge_option = {
    "--bridge", "BRIDGE",
    .help = "connect the node to this bridge (required unless --tap is given)"};
static const struct command_option tap_option = {
    "--tap", "TAP",
    .help = "use this existing tap device instead (required unless --bridge is given)"};
static const struct command_option directory_option = {
    "--folder", "FOLDER",
    .help = "directory for the node's disk and keys; without root the default is below "
            "~/.local/state/eidolon",
    .fallback = "below /var/lib/eidolon"};
static const struct command_option name_option = {
    "--name", "NAME", .help = "the cluster's name, for the description of the service",
    .fallback = "none"};
static const struct command_option erase_option = {"--erase",
                                                   .help = "also delete the node's disk and keys"};

/* `path`: a bundle, or the directory of a node that was checked when it was installed. */
static enum outcome check_wire(struct host_wire *wire, const char *path)
{
    static struct bundle bundle;
    TRY(host_wire_check(wire));
    if (!host_wire_drops_tags(wire) || node_directory_is(path)) {
        return OUTCOME_OK;
    }
    enum outcome outcome = bundle_read(path, &bundle);
    if (outcome == OUTCOME_OK && bundle.cluster.hosts.vlan.id != 0) {
        outcome = outcome_fail(OUTCOME_FAILED, "the world has a VLAN, but " HOST_WIRE_DROPS_TAGS);
    }
    bundle_free(&bundle);
    return outcome;
}

static enum outcome node_command_run(const struct arguments *arguments)
{
    static struct agent agent;
    bool changed;
    umask(0077);
    agent_handle_signals();
    TRY(host_wire_name(&agent.wire, arguments_option(arguments, &bridge_option),
                       arguments_option(arguments, &tap_option)));
    /* A service names the node's directory, and may start before the host's network is up. */
    if (!node_directory_is(arguments_word(arguments, 0))) {
        TRY(check_wire(&agent.wire, arguments_word(arguments, 0)));
    }
    TRY(node_directory_enter(&agent.cluster, &agent.node, arguments_word(arguments, 0),
                             arguments_option(arguments, &directory_option),
                             arguments_has(arguments, &install_force_option), &changed));
    TRY(node_directory_hold(&agent.cluster, agent.node));
    install_restrict_agent(&agent.cluster, agent.node);
    return agent_run(&agent);
}

static enum outcome node_command_install(const struct arguments *arguments)
{
    static struct cluster cluster;
    struct host_wire wire;
    unsigned node;
    bool changed = false;
    const char *name = arguments_option(arguments, &name_option);
    name = name != NULL ? name : "";
    if (strlen(name) >= INSTALL_NAME_BYTES || name[strspn(name, INSTALL_NAME_LETTERS)] != 0) {
        return outcome_fail(OUTCOME_USAGE, "--name takes up to %d letters, digits and ._-",
                            INSTALL_NAME_BYTES - 1);
    }
    umask(0077);
    agent_handle_signals(); /* what is begun is finished, or taken back */
    TRY(host_wire_name(&wire, arguments_option(arguments, &bridge_option),
                       arguments_option(arguments, &tap_option)));
    if (geteuid() != 0) {
        return outcome_fail(
            OUTCOME_FAILED,
            "only root installs a service; without root: %s node run BUNDLE --tap TAP",
            command_name());
    }
    /* What would keep the node from starting is said here, not in a journal. */
    TRY(check_wire(&wire, arguments_word(arguments, 0)));
    TRY(node_directory_enter(&cluster, &node, arguments_word(arguments, 0),
                             arguments_option(arguments, &directory_option),
                             arguments_has(arguments, &install_force_option), &changed));
    return install_node(&cluster, node, &wire, name, changed);
}

static enum outcome node_command_uninstall(const struct arguments *arguments)
{
    static struct cluster cluster;
    unsigned node;
    TRY(node_directory_find(&cluster, &node, arguments_word(arguments, 0),
                            arguments_option(arguments, &directory_option)));
    TRY(uninstall_node(&cluster, node));
    TRY(node_directory_hold(&cluster, node)); /* no agent is left */
    if (arguments_has(arguments, &erase_option)) {
        node_directory_erase(node);
        progress("the disk and the keys of node %u are gone; installed again, it joins with a "
                 "blank disk",
                 node);
    } else {
        progress("node %u keeps its disk in %s, for the next `node install`; --erase removes it",
                 node, cluster.shown);
    }
    return OUTCOME_OK;
}

const struct command cmd_node_install = {
    .name = "node install",
    .form = "BUNDLE [OPTIONS]",
    .summary = "on a host: install its node as a systemd service",
    .details = "Needs root. BUNDLE is the file DIR/HOST.node that `create --hosts` wrote for this "
               "host, or the node's directory here.",
    .options = {&bridge_option, &tap_option, &directory_option, &name_option,
                &install_force_option},
    .example = "node install a.node --bridge br0",
    .alone = node_command_install,
};

const struct command cmd_node_run = {
    .name = "node run",
    .form = "BUNDLE [OPTIONS]",
    .summary = "on a host: run its node in the foreground",
    .details = "BUNDLE is as for `node install`. With --tap this needs no root.",
    .options = {&bridge_option, &tap_option, &directory_option, &install_force_option},
    .example = "node run a.node --tap tap0",
    .alone = node_command_run,
};

const struct command cmd_node_uninstall = {
    .name = "node uninstall",
    .form = "BUNDLE [OPTIONS]",
    .summary = "on a host: stop and remove its node's service",
    .details = "BUNDLE is as for `node install`.",
    .options = {&erase_option, &directory_option},
    .example = "node uninstall a.node --erase",
    .alone = node_command_uninstall,
};

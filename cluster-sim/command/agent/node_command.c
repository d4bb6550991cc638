#include "cluster-sim/command/agent/node_command.h"

#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/agent/agent.h"
#include "cluster-sim/command/agent/host_wire.h"
#include "cluster-sim/command/agent/install.h"
#include "cluster-sim/command/agent/node_folder.h"

enum outcome node_command_run(const struct arguments *arguments)
{
    static struct agent agent;
    bool changed;
    umask(0077);
    agent_handle_signals();
    enum outcome outcome = host_wire_name(&agent.wire, arguments_option(arguments, "--bridge"),
                                          arguments_option(arguments, "--tap"));
    /* A service names the node's folder, and may begin before the host's network is there. */
    if (outcome == OUTCOME_OK && !node_folder_is(arguments_word(arguments, 0))) {
        outcome = host_wire_check(&agent.wire);
    }
    if (outcome == OUTCOME_OK) {
        outcome = node_folder_enter(&agent.cluster, &agent.node, arguments_word(arguments, 0),
                                    arguments_option(arguments, "--folder"),
                                    arguments_has(arguments, "--force"), &changed);
    }
    if (outcome == OUTCOME_OK) {
        outcome = node_folder_hold(&agent.cluster, agent.node);
    }
    return outcome == OUTCOME_OK ? agent_run(&agent) : outcome;
}

enum outcome node_command_install(const struct arguments *arguments)
{
    static struct cluster cluster;
    struct host_wire wire;
    unsigned node;
    bool changed = false;
    umask(0077);
    agent_handle_signals(); /* what is begun is finished, or taken back */
    enum outcome outcome = host_wire_name(&wire, arguments_option(arguments, "--bridge"),
                                          arguments_option(arguments, "--tap"));
    if (outcome == OUTCOME_OK && geteuid() != 0) {
        outcome =
            outcome_fail(OUTCOME_FAILED,
                         "only root installs a service; without root: %s node run BUNDLE --tap TAP",
                         command_name());
    }
    /* What would keep the node from starting is said here, not in a journal. */
    if (outcome == OUTCOME_OK) {
        outcome = host_wire_check(&wire);
    }
    if (outcome == OUTCOME_OK) {
        outcome = node_folder_enter(&cluster, &node, arguments_word(arguments, 0),
                                    arguments_option(arguments, "--folder"),
                                    arguments_has(arguments, "--force"), &changed);
    }
    return outcome == OUTCOME_OK ? install_node(&cluster, node, &wire, changed) : outcome;
}

enum outcome node_command_uninstall(const struct arguments *arguments)
{
    static struct cluster cluster;
    unsigned node;
    enum outcome outcome = node_folder_find(&cluster, &node, arguments_word(arguments, 0),
                                            arguments_option(arguments, "--folder"));
    if (outcome == OUTCOME_OK) {
        outcome = uninstall_node(&cluster, node);
    }
    if (outcome == OUTCOME_OK) {
        outcome = node_folder_hold(&cluster, node); /* no agent is left */
    }
    if (outcome == OUTCOME_OK && arguments_has(arguments, "--erase")) {
        node_folder_erase(node);
        progress("the disk and the keys of node %u are gone; installed again, it joins with a "
                 "blank disk",
                 node);
    } else if (outcome == OUTCOME_OK) {
        progress("node %u keeps its disk in %s, for the next `node install`; --erase removes it",
                 node, cluster.shown);
    }
    return outcome;
}

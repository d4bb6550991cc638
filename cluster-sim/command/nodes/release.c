#include "cluster-sim/command/nodes/release.h"

#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/base/arguments.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/nodes/agents/agents.h"
#include "cluster-sim/command/nodes/kernel.h"
#include "cluster-sim/command/state/machine_kind.h"
#include "cluster-sim/command/state/node_identity.h"
#include "include/release.h"

/* `destroy` only stops and deletes, and `image` writes the ISO that upgrades a node. */
#define COMMANDS_FOR_ALL_RELEASES "status|stop|upgrade|destroy|image"

bool release_is_too_old(const char *release)
{
    return release[0] != 0 && strverscmp(release, RELEASE_PREVIOUS_TEXT) < 0;
}

/* On bare metal the kernel is the agent, so a stopped node has a release, too. */
node_set release_find_old_nodes(const struct cluster *cluster, const struct cluster_status *status)
{
    node_set old = 0;
    FOR_EACH_NODE (node, cluster->members) {
        const struct node_status *about = &status->nodes[node];
        if (release_is_too_old(node_is_bare_metal(about) ? agents_release(node) : about->release)) {
            old |= node_set_of(node);
        }
    }
    return old;
}

bool release_is_background_old(void)
{
    static struct background_call call;
    char release[STATUS_WORD_BYTES] = RELEASE_TEXT_FIRST;
    if (background_request(&call, COMMAND_STATUS_DEADLINE_MS, "info") != STATUS_OK) {
        return false;
    }
    const char *line = strstr(call.text, "\nrelease ");
    if (line != NULL) {
        (void)sscanf(line, " release %31s", release);
    }
    return release_is_too_old(release);
}

enum outcome release_require_agents(const struct cluster *cluster, const char *command)
{
    FOR_EACH_NODE (node, cluster->members) {
        if (release_is_too_old(agents_release(node)) &&
            machine_kind_recall(node) == MACHINE_HOSTED) {
            return outcome_fail(
                OUTCOME_FAILED,
                "%s refused: the agent of node %u is older than release " RELEASE_PREVIOUS_TEXT
                ", so only `status` and `stop` work; install "
                "this release's package on %s, then: %s upgrade %s",
                command, node, hosts_address_of(cluster->hosts.names[node - 1]), command_name(),
                cluster->shown);
        }
    }
    return OUTCOME_OK;
}

enum outcome release_require_upgraded(const struct cluster *cluster, const char *command)
{
    FOR_EACH_NODE (node, cluster->members) {
        const char *release = agents_release(node);
        if (release[0] != 0 &&
            strverscmp(release, RELEASE_WORDS(RELEASE_MAJOR, RELEASE_MINOR, 0)) < 0) {
            return outcome_fail(OUTCOME_FAILED,
                                "%s refused: the agent of node %u has release %s; nothing was "
                                "changed; use that release's command, or upgrade first: install "
                                "this release's package on all hosts, then: %s upgrade %s",
                                command, node, release, command_name(), cluster->shown);
        }
    }
    return OUTCOME_OK;
}

/* Asking takes seconds if a node hangs. The directory's copy of a kernel tells when it is due. */
static bool has_old_nodes(const struct cluster *cluster)
{
    static struct cluster_status status;
    char kernel[NODE_PATH_BYTES];
    FOR_EACH_NODE (node, cluster->members) {
        if (kernel_is_before(node_path(kernel, node, "kernel.elf"), RELEASE_PREVIOUS_TEXT)) {
            status_collect(cluster, &status);
            return release_find_old_nodes(cluster, &status) != 0;
        }
    }
    return false;
}

enum outcome release_check_command(const struct cluster *cluster, const char *command)
{
    if (arguments_is_one_of(command, COMMANDS_FOR_ALL_RELEASES) || node_identity_here() != 0) {
        return OUTCOME_OK;
    }
    const char *part = has_old_nodes(cluster)        ? "a node"
                       : release_is_background_old() ? "the background process"
                                                     : NULL;
    TRY(release_require_agents(cluster, command));
    if (part == NULL) {
        return OUTCOME_OK;
    }
    return outcome_fail(OUTCOME_FAILED,
                        "%s refused: %s of %s is older than release " RELEASE_PREVIOUS_TEXT
                        ", so only `status`, `stop` and `upgrade` work; this restarts it, and "
                        "keeps the world's programs: %s upgrade %s",
                        command, part, cluster->shown, command_name(), cluster->shown);
}

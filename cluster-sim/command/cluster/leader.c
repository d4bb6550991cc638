#include "cluster-sim/command/cluster/leader.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/network/background_process.h"
#include "cluster-sim/command/nodes/status/status.h"
#include "cluster-sim/command/state/files.h"
#include "cluster-sim/command/state/node_identity.h"

enum outcome leader_find(const struct cluster *cluster, const char *what, unsigned *node)
{
    static struct cluster_status status;
    const unsigned here = node_identity_here();
    if (here != 0) {
        return node_identity_refuse(cluster, here);
    }
    TRY(background_process_prepare(cluster));
    status_collect(cluster, &status);
    if (status.leader == 0) {
        TRY(status_await_world(cluster, &status, what, 0));
    }
    if (status.leader == 0) {
        return outcome_fail(OUTCOME_NO_QUORUM,
                            "%s failed: the leader of %s is not known; name a node by its number",
                            what, cluster->shown);
    }
    progress("the leader is node %u", status.leader);
    *node = status.leader;
    return OUTCOME_OK;
}

enum outcome leader_replace_words(const struct cluster *cluster, struct arguments *arguments)
{
    static char number[16];
    const char *name = arguments->command->name;
    unsigned node = 0;
    for (int at = 0; at < arguments->word_count; at++) {
        char kind[ARGUMENT_FORM_BYTES];
        if (strcmp(arguments->words[at], "leader") != 0 ||
            cluster_find_host(cluster, "leader") != 0 ||
            !arguments_kind(arguments->command, at, kind) ||
            !arguments_is_one_of(kind, ARGUMENT_NODE_KINDS)) {
            continue;
        }
        /* The repetition of an interrupted command must not remove the next leader. */
        if (arguments_is_one_of(name, "node remove|node replace") &&
            access(NODE_CHANGE_FILE, F_OK) == 0) {
            return outcome_fail(OUTCOME_FAILED,
                                "a change of the nodes is unfinished, and may have moved the "
                                "leader; name the node by its number, as in: %s status %s",
                                command_name(), cluster->shown);
        }
        TRY(node == 0 ? leader_find(cluster, name, &node) : OUTCOME_OK);
        (void)snprintf(number, sizeof number, "%u", node);
        arguments->words[at] = number;
    }
    return OUTCOME_OK;
}

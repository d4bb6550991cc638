#include "cluster-sim/command/status/status_keys.h"

#include <stdio.h>
#include <unistd.h>

#include "cluster-sim/command/nodes/rolling.h"
#include "cluster-sim/command/state/rekey.h"
#include "cluster-sim/command/state/roster_file.h"
#include "cluster-sim/command/state/ssh_keys.h"

/* The rotation restarts each node in turn. It starts one that is down, but repairs none. */
static const char *next_step(const struct cluster *cluster, const struct cluster_status *status)
{
    static char step[CONDITION_TEXT_BYTES];
    char list[NODE_LIST_BYTES];
    node_set unfit = 0;
    FOR_EACH_NODE (node, cluster->members) {
        const struct node_status *about = &status->nodes[node];
        const bool is_fit = about->need == NEED_NOTHING || about->need == NEED_FEATURES ||
                            about->need == NEED_KEY ||
                            (about->need == NEED_START && !rolling_is_drained(status, node)) ||
                            (about->need == NEED_TIME && status->leader != 0);
        unfit |= is_fit ? 0 : node_set_of(node);
    }
    if (unfit == 0) {
        return status->leader != 0
                   ? "unless that command still runs, finish it: eidolon keys rotate DIR\n"
                   : "it needs a quorum; start the nodes, then look again: eidolon status DIR\n";
    }
    (void)snprintf(step, sizeof step,
                   "it needs all nodes; unless it is restarting them, repair, replace or remove "
                   "node %s, then look again: eidolon status DIR\n",
                   node_list(list, unfit));
    return step;
}

void status_keys_derive(const struct cluster *cluster, struct cluster_status *status)
{
    struct roster_draft draft;
    char list[NODE_LIST_BYTES];
    if (cluster->generation != 0 && access(SSH_OWNER_FILE, F_OK) == 0 &&
        roster_file_load(cluster, &draft) == OUTCOME_OK && rekey_is_pending(&draft)) {
        const node_set nodes = rekey_nodes(&draft);
        struct condition *exposed =
            &status->nodes[cluster_first_node(cluster)].conditions[CONDITION_KEYS_EXPOSED];
        (void)snprintf(exposed->text, sizeof exposed->text,
                       "a revocation is not complete: the old data key is still in use%s%s",
                       nodes != 0 ? ", and these nodes have their old keys: " : "",
                       nodes != 0 ? node_list(list, nodes) : "");
        exposed->first_step = next_step(cluster, status);
    }
    explicit_bzero(&draft, sizeof draft);
}

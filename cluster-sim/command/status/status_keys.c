#include "cluster-sim/command/status/status_keys.h"

#include <stdio.h>
#include <unistd.h>

#include "cluster-sim/command/state/rekey.h"
#include "cluster-sim/command/state/roster_file.h"
#include "cluster-sim/command/state/ssh_keys.h"

void status_keys_derive(const struct cluster *cluster, struct cluster_status *status)
{
    struct roster_draft draft;
    char list[NODE_LIST_BYTES];
    if (cluster->generation != 0 && access(SSH_OWNER_FILE, F_OK) == 0 &&
        roster_file_load(cluster, &draft) == OUTCOME_OK && rekey_is_pending(&draft)) {
        const node_set nodes = rekey_nodes(&draft);
        (void)snprintf(
            status->nodes[cluster_first_node(cluster)].conditions[CONDITION_KEYS_EXPOSED].text,
            CONDITION_TEXT_BYTES,
            "a revocation is not complete: the old data key is still in use%s%s",
            nodes != 0 ? ", and these nodes have their old keys: " : "",
            nodes != 0 ? node_list(list, nodes) : "");
    }
    explicit_bzero(&draft, sizeof draft);
}

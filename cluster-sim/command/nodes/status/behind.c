#include "cluster-sim/command/nodes/status/behind.h"

#include <stdio.h>
#include <string.h>

void status_judge_start(struct node_status *node)
{
    if (node->reason[0] != 0 || node->start_all == 0) {
        return;
    }
    if (strcmp(node->start, "filling") == 0) {
        (void)snprintf(node->reason, sizeof node->reason,
                       "it has started and reads its image: %u %%",
                       (unsigned)(node->start_done * 100 / node->start_all));
    } else if (strcmp(node->start, "applying") == 0 && node->majority) {
        (void)snprintf(node->reason, sizeof node->reason,
                       "it has started and applies its log: %llu of %llu entries",
                       (unsigned long long)node->start_done, (unsigned long long)node->start_all);
    }
}

/* What most of the delay is due to. */
static const char *place_to_look(const struct node_status *node)
{
    if (node->disk_behind_ms >= node->behind_ms / 2) {
        return "its disk";
    }
    if (node->own_behind_ms >= node->behind_ms / 2) {
        return "what else its machine does";
    }
    return "its link to the others";
}

void status_judge_behind(const struct cluster *cluster, struct cluster_status *status,
                         unsigned leader)
{
    FOR_EACH_NODE (number, cluster->members) {
        struct node_status *node = &status->nodes[number];
        const struct node_peer *peer = &status->nodes[leader].peers[number];
        node->behind_known = node->tells_behind;
        node->behind_ms = node->own_behind_ms;
        if (leader != 0 && peer->behind_known) {
            node->behind_known = true;
            node->behind_ms = peer->behind_ms > node->behind_ms ? peer->behind_ms : node->behind_ms;
        }
        if (node->state == NODE_UP && node->reason[0] == 0 &&
            node->behind_ms >= COMMAND_BEHIND_MS_MAX) {
            (void)snprintf(node->reason, sizeof node->reason,
                           "it is %.0f s behind the world, so %s: look at %s",
                           (double)node->behind_ms / 1000,
                           node_set_has(cluster_witnesses(cluster), number)
                               ? "the world would wait for this witness if another node failed"
                               : "it could not take over now",
                           place_to_look(node));
        }
    }
}

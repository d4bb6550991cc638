#include "replicate/node/node_soundness.h"

#include "replicate/node/node_internal.h"

#define MS_NS 1000000ull

enum {
    OFFER_MS = 5000, /* an heir that needs longer to catch up gets the world by a move */
    REST_MS = 30000, /* for a node that has handed over to stop */
};

void node_soundness_deny(struct node *node)
{
    node->soundness.is_unsound = true;
    node_condition_raise(node, CONDITION_WRONG_RESULTS,
                         "node %u is emulated by a QEMU without Eidolon's patch, so programs can "
                         "compute wrong results on it",
                         (unsigned)node->boot->node_number);
}

uint32_t node_soundness_flags(const struct node *node)
{
    if (node->soundness.is_unsound) {
        return LINK_REPORT_UNSOUND;
    }
    return node->features.missing == 0 ? LINK_REPORT_SOUND : 0;
}

/* The report may be old: soundness lasts as long as a boot, and a busy peer is no sounder. */
bool node_soundness_is_denied(const struct node *node, unsigned peer)
{
    const struct node_link *link = &node->links.peers[peer];
    return link->report_ns != 0 && (link->report.flags & LINK_REPORT_UNSOUND) != 0;
}

bool node_soundness_is_worse(const struct node *node, unsigned peer)
{
    return !node->soundness.is_unsound && node_soundness_is_denied(node, peer);
}

static bool is_resting(const struct node *node, unsigned peer)
{
    const struct group_handover handover = group_last_handover(node->group);
    return handover.from == peer && node->links.peers[peer].booted_ns <= handover.at_ns &&
           node_now_ns(node) < handover.at_ns + REST_MS * MS_NS;
}

bool node_soundness_is_heir(const struct node *node, unsigned peer)
{
    const struct link_report *report = node_links_report(node, peer);
    return node->soundness.is_unsound && report != NULL &&
           (report->flags & LINK_REPORT_SOUND) != 0 && !is_resting(node, peer);
}

static node_set other_voters(const struct node *node)
{
    return node_peers(node) & node_voters(node) & node_wanted_voters(node) & ~node_witnesses(node);
}

bool node_soundness_stands_late(const struct node *node)
{
    bool hears_better = false;
    FOR_EACH_NODE (peer, node->soundness.is_unsound ? other_voters(node) : 0) {
        hears_better |=
            node_links_report(node, peer) != NULL && !node_soundness_is_denied(node, peer);
    }
    return hears_better;
}

bool node_soundness_allows_resume(const struct node *node)
{
    bool has_heir = false;
    FOR_EACH_NODE (peer, node->soundness.is_unsound ? other_voters(node) : 0) {
        has_heir |= node_soundness_is_heir(node, peer) && !node_disk_unwell(node, peer);
    }
    return !has_heir || node_now_ns(node) >= node->soundness.elected_ns + OFFER_MS * MS_NS;
}

/* What becomes of a contradiction between a host and what the log tells (replicate/node/agreement.h): the standby's reports, the host's verdict. */
#include <string.h>

#include "consensus/message_types.h"
#include "replicate/node/node_internal.h"

/* An epoch is committed and stands in the image. */
void node_agreement_applied(struct node *node, bool contradicts)
{
    struct world_facts facts;
    world_facts(node->world, &facts);
    agreement_note(&node->agreement, facts.committed, facts.digest, facts.checks);
    if (!contradicts) {
        node->contradiction.epoch = 0;
        return;
    }
    if (node->contradiction.epoch == 0) {
        node->contradiction_sent = 0;
        node->contradiction_ns = node_now_ns(node);
    }
    node->contradiction = (struct node_contradiction){.epoch = facts.committed, .digest = facts.digest};
    node->contradiction_checks = facts.checks;
}

/* The connected voters. A spare may lag, so its silence means nothing; but its report counts. */
static node_set witnesses(const struct node *node)
{
    node_set up = 0;
    FOR_EACH_NODE (peer, node_peers(node)) {
        struct group_member_facts member;
        group_member(node->group, peer, &member);
        const bool counts = member.role == DISK_ROLE_VOTER ||
                            (node_set_has(node->agreement.contradicting, peer) &&
                             !node_set_has(node_wanted_voters(node), peer));
        up |= member.link && member.raft_id != 0 && counts ? node_set_of(peer) : 0;
    }
    return up;
}

static void report(struct node *node)
{
    unsigned leader = node_leader(node);
    node->contradiction_ns = node_now_ns(node) + AGREEMENT_REPORT_MS * 1000000ull;
    if (leader == 0 || leader == node->boot->node_number) {
        return; /* nobody to tell it */
    }
    node->contradiction_sent++;
    struct node_contradiction told = node->contradiction;
    told.digest += (node_peer_capabilities(node, leader) & CAPABILITY_PAGE_CHECKS) != 0
                       ? node->contradiction_checks
                       : 0;
    enum status status =
        peers_send(node->peers, leader, PEERS_LANE_RAFT, NODE_MESSAGE_CONTRADICTION,
                   (const uint8_t *)&told, sizeof told, NULL, 0);
    (void)status; /* it is repeated */
}

static void judge(struct node *node)
{
    uint32_t wrong = 0;
    switch (agreement_judge(&node->agreement, witnesses(node), node_now_ns(node), &wrong)) {
    case AGREEMENT_NONE:
        break;
    case AGREEMENT_HOST_WRONG:
        node_restart(node, "the other nodes have another image of the world than this host, and the log is on their side: it is read anew");
        break;
    case AGREEMENT_OTHERS_WRONG:
        FOR_EACH_NODE (peer, node_peers(node)) {
            if ((wrong & 1u << peer) != 0) {
                node_log(node, LOG_WARNING, "node %u has another image of the world than all others", peer);
                enum status status = peers_send(node->peers, peer, PEERS_LANE_RAFT, NODE_MESSAGE_ALONE, NULL, 0, NULL, 0);
                (void)status; /* its next report brings it here again */
            }
        }
        break;
    }
}

void node_agreement_tick(struct node *node)
{
    if (node->contradiction.epoch != 0 && node->contradiction_sent < AGREEMENT_REPORTS_MAX && node_now_ns(node) >= node->contradiction_ns) {
        report(node);
    }
    if (world_hosting(node->world)) {
        judge(node);
    }
}

enum status node_agreement_message(struct node *node, unsigned peer, const struct peers_message *message)
{
    if (message->body_bytes != 0) {
        return STATUS_INVALID;
    }
    if (message->type == NODE_MESSAGE_CONTRADICTION) {
        struct node_contradiction contradiction;
        if (message->header_bytes != sizeof contradiction) {
            return STATUS_INVALID;
        }
        memcpy(&contradiction, message->header, sizeof contradiction);
        if (world_hosting(node->world)) {
            agreement_report(&node->agreement, peer, contradiction.epoch, contradiction.digest, node_now_ns(node));
        }
        return STATUS_OK;
    }
    if (message->header_bytes != 0) {
        return STATUS_INVALID;
    }
    if (node->contradiction.epoch != 0 && peer == node_leader(node)) {
        node_become_stranger(node, "this node is alone with its image of the world");
    }
    return STATUS_OK;
}

uint64_t node_agreement_deadline_ns(const struct node *node)
{
    bool reports = node->contradiction.epoch != 0 && node->contradiction_sent < AGREEMENT_REPORTS_MAX;
    uint64_t deadline = reports ? node->contradiction_ns : UINT64_MAX;
    uint64_t verdict = world_hosting(node->world) ? agreement_deadline_ns(&node->agreement) : UINT64_MAX;
    return verdict < deadline ? verdict : deadline;
}

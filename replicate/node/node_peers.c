/* The events of the node's channels: hellos, capabilities, and who handles which message. */
#include "consensus/message_types.h"
#include "replicate/node/node_internal.h"

static void own_hello(void *context, unsigned peer, struct peers_hello *hello)
{
    struct node *node = context;
    if (node_awaits_repair(node)) {
        group_damaged_hello(node->damaged_id, hello);
    } else {
        group_own_hello(node->group, peer, hello);
    }
    hello->flags |= release_hello_flags(&node->release);
}

static struct peers_span own_statement(void *context)
{
    const struct node *node = context;
    return group_own_statement(node->group);
}

static enum status accept_hello(void *context, unsigned peer, unsigned lane,
                                const struct peers_hello *hello, enum peers_reason *reason)
{
    struct node *node = context;
    if (release_hello_is_too_old(hello->flags)) {
        *reason = PEERS_REASON_TOO_OLD;
        return STATUS_REFUSED;
    }
    if (node_awaits_repair(node)) {
        /* It has no grounds to refuse, and waits for the answer to its own hello. */
        return STATUS_OK;
    }
    if (node->disk != STORE_DISK_OK) {
        *reason = PEERS_REASON_NOT_NOW;
        return STATUS_REFUSED;
    }
    return group_accept_hello(node->group, peer, peers_greeting_of(node->peers, peer, lane),
                              reason);
}

static void peer_up(void *context, unsigned peer, unsigned lane, const struct peers_hello *hello)
{
    struct node *node = context;
    node_roster_peer_up(node, peer, lane);
    if (lane == PEERS_LANE_RAFT && !node_awaits_repair(node)) {
        group_peer_up(node->group, peer, peers_greeting_of(node->peers, peer, lane));
        node_choose_cipher(node);
        node_clock_peer_up(node, peer);
        node_outage_report(node, peer);
        node_features_report(node, peer);
        node_links_peer_up(node, peer);
        node->last_capabilities[peer] = release_hello_of(hello->flags).capabilities;
        keeper_peer_changed(node, peer);
    } else if (lane == PEERS_LANE_BULK) {
        repair_peer_up(node);
    }
}

static void peer_down(void *context, unsigned peer, unsigned lane)
{
    struct node *node = context;
    if (lane == PEERS_LANE_RAFT) {
        node_probe_peer_down(node, peer);
        node_clock_peer_down(node, peer);
        keeper_peer_changed(node, peer);
        group_peer_down(node->group, peer);
    } else {
        catchup_down(node->catchup, peer);
        node_paging_peer_down(node, peer);
    }
}

static void peer_refused(void *context, unsigned peer, unsigned lane, enum peers_reason reason)
{
    struct node *node = context;
    const struct peers_greeting *greeting = peers_greeting_of(node->peers, peer, lane);
    if (release_hello_is_too_old(greeting->hello.flags)) {
        return; /* it could not repair this node, so its verdict must cost neither vote nor disk */
    }
    if (!node_awaits_repair(node)) {
        group_peer_refused(node->group, peer, greeting, reason);
    } else if (reason == PEERS_REASON_REPAIR) {
        node_repair(node, greeting);
    }
}

/* --- Messages --- */

static enum status take_raft(struct node *node, unsigned peer, const struct peers_message *message)
{
    return group_message(node->group, peer, message);
}

static enum status take_catchup(struct node *node, unsigned peer,
                                const struct peers_message *message)
{
    return catchup_message(node->catchup, peer, message);
}

enum { RAFT = 1u << PEERS_LANE_RAFT, BULK = 1u << PEERS_LANE_BULK };

static const struct route {
    uint8_t first_type, last_type;
    unsigned lanes;
    enum status (*take)(struct node *node, unsigned peer, const struct peers_message *message);
} routes[] = {
    {GROUP_MESSAGE_FIRST, GROUP_MESSAGE_LAST, RAFT, take_raft},
    {CATCHUP_MESSAGE_FIRST, CATCHUP_MESSAGE_LAST, BULK, take_catchup},
    {NODE_MESSAGE_RESUMED, NODE_MESSAGE_RESUMED, RAFT, node_move_message},
    {NODE_MESSAGE_FRAME, NODE_MESSAGE_FRAME, RAFT, node_move_message},
    {NODE_MESSAGE_CONTRADICTION, NODE_MESSAGE_CONTRADICTION, RAFT, node_agreement_message},
    {NODE_MESSAGE_DIGEST, NODE_MESSAGE_DIGEST, RAFT, node_agreement_message},
    {NODE_MESSAGE_PROBE, NODE_MESSAGE_PROBE_ANSWER, RAFT, node_probe_message},
    {NODE_MESSAGE_DISK_HEALTH, NODE_MESSAGE_DISK_HEALTH, RAFT, node_disk_message},
    {NODE_MESSAGE_CLOCK, NODE_MESSAGE_CLOCK, RAFT, node_clock_message},
    {NODE_MESSAGE_MOMENTS, NODE_MESSAGE_MOMENTS, RAFT, keeper_message},
    {NODE_MESSAGE_REPAIR, NODE_MESSAGE_REPAIR_ANSWER, BULK, repair_message},
    {NODE_MESSAGE_WARM, NODE_MESSAGE_WARM, BULK, node_paging_message},
    {NODE_MESSAGE_FEATURES, NODE_MESSAGE_FEATURES, RAFT, node_features_message},
    {NODE_MESSAGE_LINK_REPORT, NODE_MESSAGE_LINK_ECHO, RAFT, node_links_message},
    {NODE_MESSAGE_AVAILABLE, NODE_MESSAGE_AVAILABLE, RAFT, node_outage_message},
    {NODE_MESSAGE_SITE, NODE_MESSAGE_SITE, RAFT, node_site_message},
    {NODE_MESSAGE_ROSTER, NODE_MESSAGE_ROSTER, RAFT | BULK, node_roster_message},
};

static enum status peer_message(void *context, unsigned peer, unsigned lane,
                                const struct peers_message *message)
{
    struct node *node = context;
    if (node_awaits_repair(node)) {
        return STATUS_REFUSED; /* only another damaged node can have accepted us */
    }
    for (const struct route *route = routes; route < routes + sizeof routes / sizeof *routes;
         route++) {
        if (message->type >= route->first_type && message->type <= route->last_type) {
            return (route->lanes & 1u << lane) != 0 ? route->take(node, peer, message)
                                                    : STATUS_INVALID;
        }
    }
    return STATUS_INVALID;
}

/* --- Capabilities --- */

uint32_t node_peer_capabilities(const struct node *node, unsigned peer)
{
    const struct peers_hello *hello = peers_hello_of(node->peers, peer, PEERS_LANE_RAFT);
    return hello == NULL ? 0
                         : release_hello_of(hello->flags).capabilities & node->release.capabilities;
}

uint32_t node_capabilities(const struct node *node)
{
    return node_common_capabilities(node, ABSENT_HAS_NONE);
}

void node_choose_cipher(struct node *node)
{
    bool is_allowed = true;
    FOR_EACH_NODE (peer, node_peers(node)) {
        if (peers_is_up(node->peers, peer, PEERS_LANE_RAFT)) {
            is_allowed &= (node_peer_capabilities(node, peer) & CAPABILITY_AES) != 0;
        }
    }
    seal_keys_allow_aegis(&node->keys, is_allowed);
}

struct peers_events node_peers_events(struct node *node)
{
    return (struct peers_events){
        .context = node,
        .own_hello = own_hello,
        .own_statement = own_statement,
        .accept = accept_hello,
        .up = peer_up,
        .down = peer_down,
        .refused = peer_refused,
        .message = peer_message,
    };
}

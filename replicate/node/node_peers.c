/* The events of the node's channels: hellos, capabilities, and who handles which message. */
#include "consensus/message_types.h"
#include "replicate/node/node_internal.h"
#include "replicate/world/world_frames.h"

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
    return group_accept_hello(node->group, peer, peers_greeting_of(node->peers, peer, lane), reason);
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

static enum status peer_message(void *context, unsigned peer, unsigned lane,
                                const struct peers_message *message)
{
    struct node *node = context;
    if (node_awaits_repair(node)) {
        return STATUS_REFUSED; /* only another damaged node can have accepted us */
    }
    if (lane == PEERS_LANE_RAFT && message->type >= GROUP_MESSAGE_FIRST &&
        message->type <= GROUP_MESSAGE_LAST) {
        return group_message(node->group, peer, message);
    }
    if (lane == PEERS_LANE_BULK && message->type >= CATCHUP_MESSAGE_FIRST &&
        message->type <= CATCHUP_MESSAGE_LAST) {
        return catchup_message(node->catchup, peer, message);
    }
    if (lane == PEERS_LANE_RAFT && message->type == NODE_MESSAGE_RESUMED &&
        message->header_bytes == 0 && message->body_bytes == 0) {
        node_move_resumed(node, peer);
        return STATUS_OK;
    }
    if (lane == PEERS_LANE_RAFT && message->type == NODE_MESSAGE_FRAME &&
        message->body_bytes == 0) {
        return world_frames_accept(node->world, message->header, message->header_bytes);
    }
    if (lane == PEERS_LANE_RAFT &&
        (message->type == NODE_MESSAGE_CONTRADICTION || message->type == NODE_MESSAGE_DIGEST)) {
        return node_agreement_message(node, peer, message);
    }
    if (lane == PEERS_LANE_RAFT &&
        (message->type == NODE_MESSAGE_PROBE || message->type == NODE_MESSAGE_PROBE_ANSWER)) {
        return node_probe_message(node, peer, message);
    }
    if (lane == PEERS_LANE_RAFT && message->type == NODE_MESSAGE_DISK_HEALTH) {
        return node_disk_message(node, peer, message);
    }
    if (lane == PEERS_LANE_RAFT &&
        (message->type == NODE_MESSAGE_LINK_REPORT || message->type == NODE_MESSAGE_LINK_ECHO)) {
        return node_links_message(node, peer, message);
    }
    if (lane == PEERS_LANE_RAFT && message->type == NODE_MESSAGE_FEATURES) {
        return node_features_message(node, peer, message);
    }
    if (lane == PEERS_LANE_RAFT && message->type == NODE_MESSAGE_CLOCK) {
        return node_clock_message(node, peer, message);
    }
    if (lane == PEERS_LANE_RAFT && message->type == NODE_MESSAGE_AVAILABLE) {
        return node_outage_message(node, message);
    }
    if (lane == PEERS_LANE_RAFT && message->type == NODE_MESSAGE_MOMENTS) {
        return keeper_message(node, peer, message);
    }
    if (lane == PEERS_LANE_BULK &&
        (message->type == NODE_MESSAGE_REPAIR || message->type == NODE_MESSAGE_REPAIR_ANSWER)) {
        return repair_message(node, peer, message);
    }
    if (lane == PEERS_LANE_BULK && message->type == NODE_MESSAGE_WARM) {
        return node_paging_message(node, peer, message);
    }
    if (message->type == NODE_MESSAGE_ROSTER) {
        return node_roster_message(node, peer, message);
    }
    return STATUS_INVALID;
}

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

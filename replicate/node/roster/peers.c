/* How a committed roster reaches other nodes without the log: on links, and by broadcast. */
#include "consensus/message_types.h"
#include "replicate/node/roster/private.h"

static void send_roster(struct node *node, unsigned peer, unsigned lane)
{
    const struct roster *roster = &node->roster.state->current;
    if (!peers_is_up(node->peers, peer, lane) || roster->head.generation == 0 ||
        !node_takes_part(node)) {
        return;
    }
    struct roster_message header = {.generation = roster->head.generation};
    const struct peers_span body = {roster, sizeof *roster};
    seal_members(&node->keys, roster, sizeof *roster, header.tag);
    if (peers_send(node->peers, peer, lane, NODE_MESSAGE_ROSTER, &header, sizeof header, &body,
                   1) != STATUS_OK) {
        peers_reset_lane(node->peers, peer, lane);
    }
}

void node_roster_peer_up(struct node *node, unsigned peer, unsigned lane)
{
    if (lane == PEERS_LANE_RAFT) {
        node->roster.state->peer_generations[peer] = 0;
    }
    send_roster(node, peer, lane);
}

void node_roster_send_all(struct node *node)
{
    FOR_EACH_NODE (peer, node_peers(node)) {
        send_roster(node, peer, PEERS_LANE_RAFT);
        send_roster(node, peer, PEERS_LANE_BULK);
    }
    peers_flush(node->peers);
}

enum status node_roster_message(struct node *node, unsigned peer,
                                const struct peers_message *message)
{
    struct roster_state *state = node->roster.state;
    struct roster_message header;
    if (message->header_bytes != sizeof header || message->body_bytes != ROSTER_BYTES) {
        return STATUS_INVALID;
    }
    memcpy(&header, message->header, sizeof header);
    memcpy(&state->incoming, message->body, ROSTER_BYTES);
    if (seal_check_members(&node->keys, &state->incoming, ROSTER_BYTES, header.tag) != STATUS_OK ||
        state->incoming.head.generation != header.generation) {
        return STATUS_CORRUPT;
    }
    if (header.generation > state->peer_generations[peer]) { /* one lane may overtake the other */
        state->peer_generations[peer] = header.generation;
    }
    if (header.generation < node->roster.head.generation ||
        memcmp(&state->incoming, &state->current, ROSTER_BYTES) == 0) {
        return STATUS_OK;
    }
    return node_roster_adopt(node, &state->incoming) ? STATUS_OK : STATUS_REFUSED;
}

void node_datagram_received(struct node *node, const void *data, size_t bytes)
{
    if (node->restarting || node->roster.is_removed) {
        return;
    }
    node_lineage_receive(node, data, bytes);
    if (node_is_suspended(node)) {
        return;
    }
    const struct roster *roster =
        roster_broadcast_receive(&node->roster.state->broadcast, data, bytes);
    if (roster != NULL) {
        (void)node_roster_adopt(node, roster);
    }
}

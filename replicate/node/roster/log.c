/* A proposed roster on its way through the log. All checks that depend on the cluster's state come
 * before the submission, so that every node accepts a committed entry. */
#include <sodium.h>
#include <stdio.h>

#include "include/disk/hash64.h"
#include "replicate/node/roster/private.h"

/* A proposal waits so long for its turn, unless it is repeated. */
#define PROPOSAL_NS (5 * 1000000000ull)

/* --- Admission --- */

static bool keeps_key(const struct node *node, const struct roster_head *next, unsigned number)
{
    return memcmp(node->roster.head.nodes[number - 1].key, next->nodes[number - 1].key,
                  IDENTITY_PUBLIC_BYTES) == 0;
}

static bool stays(const struct node *node, const struct roster_head *next, unsigned number)
{
    return keeps_key(node, next, number) && node_set_has(roster_staying(next), number);
}

/* Does `next` replace or remove a node that is down or behind? That cannot wait for all nodes. */
static bool is_repair(const struct node *node, const struct roster_head *next)
{
    const node_set unready = node_peers(node) & ~group_ready(node->group);
    FOR_EACH_NODE (peer, unready) {
        if (!stays(node, next, peer)) {
            return true;
        }
    }
    return false;
}

static const char *check_secrets(const struct node *node, const struct roster *next)
{
    struct roster_state *state = node->roster.state;
    struct roster_secrets *old = &state->scratch.secrets[0], *proposed = old + 1;
    const unsigned self = node->boot->node_number;
    const size_t old_bytes = node->roster.head.key_count * sizeof old->keys[0];
    const char *refusal = NULL;
    memcpy(old->keys[0], node->boot->sealing_key, sizeof old->keys[0]);
    if (roster_open_as_node(next, self, &node->identity, proposed) != STATUS_OK ||
        (node->roster.head.generation != 0 &&
         roster_open_as_node(&state->current, self, &node->identity, old) != STATUS_OK)) {
        refusal = "the leader cannot decrypt the roster";
    } else if (sodium_memcmp(old->keys, proposed->keys, old_bytes) != 0) {
        refusal = "the roster alters a key that stored data needs";
    }
    sodium_memzero(state->scratch.secrets, sizeof state->scratch.secrets);
    return refusal;
}

/* A leader may renew its own key: it halts, and continues on its disk with the new seed. Another
 * MAC address would mean another machine. */
static const char *check_own_new_key(const struct node *node, const struct roster_head *next)
{
    const unsigned self = node->boot->node_number;
    const struct roster_node *old = &node->roster.head.nodes[self - 1];
    if (next->nodes[self - 1].role != old->role ||
        memcmp(next->nodes[self - 1].mac, old->mac, sizeof old->mac) != 0) {
        return "the roster removes or replaces the leader; move the world to another node first";
    }
    if (memcmp(next->admins, node->roster.head.admins, sizeof next->admins) != 0) {
        return "the leader's key and the administrators cannot change at once";
    }
    return next->key_count != node->roster.head.key_count
               ? "the leader's key and the cluster's key cannot change at once"
               : NULL;
}

static const char *check_content(const struct node *node, const struct roster *next)
{
    const char *refusal = roster_check_next(next, &node->roster.head);
    if (refusal != NULL) {
        return refusal;
    }
    return keeps_key(node, &next->head, node->boot->node_number)
               ? check_secrets(node, next)
               : check_own_new_key(node, &next->head);
}

/* Why every node that stays must be present for `next`; NULL: a quorum is enough. A node that
 * misses a change of administrators cannot check later rosters. A recovery, which no administrator
 * has signed, cannot wait for that: nobody could remove a dead node first. */
static const char *why_all_are_needed(const struct node *node, const struct roster *next)
{
    const struct roster_head *head = &node->roster.head;
    if (roster_find_admin(head, next->signer) == NULL) {
        return NULL;
    }
    if (memcmp(head->admins, next->head.admins, sizeof head->admins) != 0) {
        return "a change of administrators";
    }
    return head->generation == 0 && !is_repair(node, &next->head) ? "a cluster's first change"
                                                                  : NULL;
}

static enum status check_peers(const struct node *node, const struct roster *next,
                               char reason[REASON_BYTES_MAX])
{
    const char *need = why_all_are_needed(node, next);
    FOR_EACH_NODE (peer, node_peers(node) & roster_members(&next->head)) {
        const bool is_linked = peers_is_up(node->peers, peer, PEERS_LANE_RAFT);
        const bool is_current =
            is_linked && node->roster.state->peer_generations[peer] == node->roster.head.generation;
        if (need != NULL && !is_current && stays(node, &next->head, peer)) {
            (void)snprintf(reason, REASON_BYTES_MAX,
                           "node %u is not connected, and %s needs all nodes that stay; start, "
                           "replace or remove it",
                           peer, need);
            return STATUS_BUSY;
        }
    }
    return STATUS_OK;
}

static enum status check_cluster(const struct node *node, const struct roster *next,
                                 char reason[REASON_BYTES_MAX])
{
    if (!group_is_sole_voter(node->group) && !group_keeps_quorum(node->group, &next->head)) {
        (void)snprintf(reason, REASON_BYTES_MAX,
                       "the change would cost the quorum: too few of the other voters are running "
                       "and up to date");
        return STATUS_BUSY;
    }
    return check_peers(node, next, reason);
}

/* --- The entry --- */

static uint64_t current_term(const struct node *node)
{
    struct group_facts facts;
    group_facts(node->group, &facts);
    return facts.term;
}

enum status node_roster_propose(struct node *node, char reason[REASON_BYTES_MAX])
{
    struct roster_state *state = node->roster.state;
    if (state->submitted_term == current_term(node) &&
        state->submitted_generation > node->roster.head.generation) {
        (void)snprintf(reason, REASON_BYTES_MAX, "another roster is being committed");
        return state->submitted_checksum == state->proposal.checksum ? STATUS_OK : STATUS_BUSY;
    }
    const char *refusal = check_content(node, &state->proposal);
    if (refusal != NULL) {
        (void)snprintf(reason, REASON_BYTES_MAX, "%s", refusal);
        return STATUS_REFUSED;
    }
    const enum status status = check_cluster(node, &state->proposal, reason);
    state->proposed_until_ns = status == STATUS_OK ? node_now_ns(node) + PROPOSAL_NS : 0;
    node_roster_submit_tick(node);
    return status;
}

static void submit(struct node *node)
{
    struct roster_state *state = node->roster.state;
    uint8_t *body = state->scratch.entry;
    struct group_entry entry = {
        .type = GROUP_ENTRY_EPOCH,
        .world = GROUP_ROSTER_WORLD,
        .epoch = state->proposal.head.generation,
        .parts = 1,
        .bytes = ROSTER_BYTES,
    };
    const struct seal_context context = seal_context_delta(entry.world, entry.epoch, 0, 1);
    node->machine->entropy(node->machine->context, entry.nonce, sizeof entry.nonce);
    seal_body(&node->keys, &context, entry.nonce, &state->proposal, entry.bytes, body, entry.tag);
    entry.check = hash64(entry.epoch, body, entry.bytes);
    uint64_t index;
    if (group_submit(node->group, &entry, body, &index) == STATUS_OK) {
        group_roster_submitted(node->group, index);
        state->proposed_until_ns = 0;
        state->submitted_term = current_term(node);
        state->submitted_generation = entry.epoch;
        state->submitted_checksum = state->proposal.checksum;
    }
}

void node_roster_submit_tick(struct node *node)
{
    struct roster_state *state = node->roster.state;
    char reason[REASON_BYTES_MAX];
    uint64_t epoch, digest;
    /* Never between the parts of an epoch, nor into the room that the log has promised to one. */
    if (state->proposed_until_ns == 0 || !world_last_closed(node->world, &epoch, &digest)) {
        return;
    }
    if (!node->leading || node_now_ns(node) > state->proposed_until_ns ||
        state->proposal.head.generation != node->roster.head.generation + 1 ||
        check_cluster(node, &state->proposal, reason) != STATUS_OK) {
        state->proposed_until_ns = 0; /* the next request gets the reason */
    } else if (group_room(node->group, 1, ROSTER_BYTES)) {
        submit(node);
    } else {
        node->checkpoint_wanted |= !group_transferring(node->group);
    }
}

enum status node_roster_apply(struct node *node, const struct group_entry *entry,
                              const uint8_t *body)
{
    struct roster *roster = &node->roster.state->incoming;
    if (entry->epoch <= node->roster.head.generation) {
        return STATUS_OK;
    }
    if (entry->parts != 1 || entry->bytes != ROSTER_BYTES) {
        return STATUS_INVALID;
    }
    const struct seal_context context = seal_context_delta(entry->world, entry->epoch, 0, 1);
    if (seal_open_body(&node->keys, &context, entry->nonce, body, entry->bytes, entry->tag,
                       roster) != STATUS_OK) {
        return STATUS_CORRUPT;
    }
    return roster->head.generation == entry->epoch && node_roster_adopt(node, roster)
               ? STATUS_OK
               : STATUS_INVALID;
}

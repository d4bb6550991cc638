#include <sodium.h>
#include <stdio.h>

#include "include/event.h"
#include "replicate/node/roster/private.h"
#include "replicate/world/world_keys.h"

#define REFUSAL_EVERY_NS (600 * 1000000000ull)

const struct roster_head *node_roster_head(const struct node *node)
{
    return &node->roster.head;
}

const struct roster *node_roster(const struct node *node)
{
    return node->roster.head.generation != 0 ? &node->roster.state->current : NULL;
}

uint8_t *node_roster_scratch(const struct node *node)
{
    return node->roster.state->scratch.entry;
}

bool node_is_removed(const struct node *node)
{
    return node->roster.is_removed;
}

/* --- Using a roster --- */

static void halt(struct node *node)
{
    node->roster.is_removed = true;
    (void)snprintf(node->disk_reason, sizeof node->disk_reason,
                   "this node was removed or replaced: roster %llu lacks its key. Its disk stays "
                   "as it is",
                   (unsigned long long)node->roster.head.generation);
    node_withdraw(node, STORE_DISK_FOREIGN);
    node_event(node, LOG_WARNING, EVENT_NODE, "node %u halts: %s",
               (unsigned)node->boot->node_number, node->disk_reason);
}

/* As roster_open_as_node. */
static enum status use_secrets(struct node *node)
{
    struct roster_state *state = node->roster.state;
    struct roster_secrets *secrets = state->scratch.secrets;
    const enum status status =
        roster_open_as_node(&state->current, node->boot->node_number, &node->identity, secrets);
    if (status == STATUS_OK) {
        roster_update_keys(&node->roster.head, secrets, &node->keys);
        world_set_roster(node->world, &node->roster.head, secrets->ssh_host_seed);
    }
    sodium_memzero(secrets, sizeof *secrets);
    return status;
}

static void link_to(struct node *node, const struct roster_head *head)
{
    FOR_EACH_NODE (peer, node_set_up_to(ROSTER_NODES_MAX) & ~node_set_of(node->boot->node_number)) {
        peers_set_key(node->peers, peer, head->nodes[peer - 1].key);
    }
    if (node->machine->peers_set != NULL) {
        node->machine->peers_set(node->machine->context, head);
    }
}

static void use_current(struct node *node)
{
    static const struct roster_head nobody;
    const struct roster_head previous = node->roster.head;
    node->roster.head = node->roster.state->current.head;
    const enum status status = use_secrets(node);
    if (status == STATUS_REFUSED) {
        halt(node);
        link_to(node, &nobody);
        return;
    }
    group_set_roster(node->group, &node->roster.head);
    link_to(node, &node->roster.head);
    node_members_changed(node, &previous);
    if (status != STATUS_OK) {
        node_stand_aside(node, STORE_DISK_FOREIGN,
                         "this node cannot decrypt roster %llu: replace the node",
                         (unsigned long long)node->roster.head.generation);
    }
}

/* --- The disk --- */

/* After the copies, so that the superblock never promises what is not there. While a checkpoint
 * writes the superblocks, a later tick does it. */
static void mark_disk(struct node *node)
{
    if (!disk_has_roster(store_superblock(node->store)) &&
        store_mark_roster(node->store) == STATUS_IO_ERROR) {
        node_stand_aside(node, STORE_DISK_FAILED, NODE_WRITE_FAILED);
    }
}

void node_roster_save(struct node *node)
{
    struct roster_state *state = node->roster.state;
    if (!node_takes_part(node) || state->current.head.generation == 0) {
        return;
    }
    if (roster_disk_write(node->machine, &node->keys, &state->current, &state->scratch.disk) !=
        STATUS_OK) {
        node_stand_aside(node, STORE_DISK_FAILED, NODE_WRITE_FAILED);
        return;
    }
    mark_disk(node);
}

/* --- The start --- */

enum status node_roster_create(struct node *node)
{
    const struct machine *machine = node->machine;
    struct roster_state *state =
        machine->reserve(machine->context, sizeof *state, MACHINE_BLOCK_BYTES);
    if (state == NULL) {
        return STATUS_NO_MEMORY;
    }
    state->broadcast.machine = machine;
    state->broadcast.keys = &node->keys;
    state->broadcast.own = &state->current;
    node->roster.state = state;
    roster_initial(&node->roster.head, node->boot, NULL);
    return STATUS_OK;
}

const char *node_set_roster(struct node *node, const void *trailer)
{
    struct roster_state *state = node->roster.state;
    memcpy(&state->incoming, trailer, ROSTER_BYTES);
    const char *refusal = roster_check(&state->incoming, &node->roster.head);
    if (refusal == NULL) {
        state->current = state->incoming;
    }
    return refusal;
}

void node_roster_load(struct node *node)
{
    struct roster_state *state = node->roster.state;
    struct roster_disk *disk = &state->scratch.disk;
    roster_disk_read(node->machine, disk);
    state->was_on_disk = roster_disk_decode(&node->keys, disk, &state->incoming) &&
                         roster_check(&state->incoming, &node->roster.head) == NULL;
    if (state->was_on_disk && memcmp(&disk->copies[0], &disk->copies[1], ROSTER_BYTES) != 0) {
        node_log(node, LOG_WARNING, "one copy of the roster is damaged or old: the other is used");
    }
    if (state->was_on_disk && state->incoming.head.generation >= state->current.head.generation) {
        state->current = state->incoming;
    }
    if (state->current.head.generation != 0) {
        node->first = NULL; /* a cluster with a roster has started before */
        use_current(node);
    }
    if (!node->roster.is_removed) {
        node_lineage_load(node);
    }
}

/* The boot module's roster may be older than the lost one. It serves only a sole voter, which
 * nobody else could repair. */
bool node_roster_is_lost(const struct node *node)
{
    const struct roster_head *head = &node->roster.head;
    const unsigned self = node->boot->node_number;
    if (node->roster.state->was_on_disk || !disk_has_roster(store_superblock(node->store))) {
        return false;
    }
    if (head->generation == 0 || roster_with_role(head, ROSTER_VOTER) != node_set_of(self)) {
        return true;
    }
    node_event(node, LOG_ERROR, EVENT_DISK,
               "both copies of the roster on node %u are damaged: it uses roster %llu of its boot "
               "configuration. Repeat any later change of nodes, administrators or keys",
               self, (unsigned long long)head->generation);
    return false;
}

/* --- Adoption --- */

static const char *describe_change(const struct roster_node *old, const struct roster_node *next)
{
    static const char *const roles[] = {
        [ROSTER_NONE] = "is removed",
        [ROSTER_VOTER] = "is to vote",
        [ROSTER_SPARE] = "is to be a spare",
        [ROSTER_LEAVING] = "is leaving",
    };
    if (old->role != next->role) {
        return roles[next->role];
    }
    return memcmp(old->key, next->key, sizeof old->key) != 0 ? "has a new key" : NULL;
}

static void report_changes(const struct node *node, const struct roster *roster)
{
    const struct roster_head *old = &node->roster.head, *next = &roster->head;
    const struct roster_admin *signer = roster_find_admin(old, roster->signer);
    char nodes[ROSTER_NODES_MAX * 32] = "";
    FOR_EACH_NODE (number, node_set_up_to(ROSTER_NODES_MAX)) {
        const char *change = describe_change(&old->nodes[number - 1], &next->nodes[number - 1]);
        const size_t length = strlen(nodes);
        if (change != NULL) {
            (void)snprintf(nodes + length, sizeof nodes - length, "; node %u %s", number, change);
        }
    }
    const bool has_new_admins = memcmp(old->admins, next->admins, sizeof old->admins) != 0;
    node_event(node, LOG_INFO, EVENT_NODE, "roster %llu, signed by %s, is committed%s%s%s",
               (unsigned long long)next->generation,
               signer != NULL ? signer->name : "a majority of the nodes", nodes,
               has_new_admins ? "; the administrators have changed" : "",
               next->key_count != old->key_count ? "; the cluster has a new key" : "");
}

static void report_refusal(struct node *node, const struct roster *roster, const char *refusal)
{
    struct roster_state *state = node->roster.state;
    if (node_now_ns(node) < state->refusal_due_ns) {
        return;
    }
    state->refusal_due_ns = node_now_ns(node) + REFUSAL_EVERY_NS;
    node_event(node, LOG_ERROR, EVENT_NODE,
               "node %u has roster %llu and refuses roster %llu: %s. If it has missed a change of "
               "administrators, replace it",
               (unsigned)node->boot->node_number, (unsigned long long)node->roster.head.generation,
               (unsigned long long)roster->head.generation, refusal);
}

bool node_roster_adopt(struct node *node, const struct roster *roster)
{
    const char *refusal = roster_check_later(roster, &node->roster.head);
    if (refusal != NULL) {
        report_refusal(node, roster, refusal);
        return false;
    }
    if (node->leading) {
        report_changes(node, roster);
    }
    node_log(node, LOG_INFO, "this node adopts roster %llu",
             (unsigned long long)roster->head.generation);
    node->roster.state->current = *roster;
    node_roster_save(node);
    node_roster_send_all(node); /* also to nodes whose links it ends */
    use_current(node);
    return true;
}

/* --- The loop --- */

static bool lacks_link(const struct node *node)
{
    FOR_EACH_NODE (peer, node_peers(node)) {
        if (!peers_is_up(node->peers, peer, PEERS_LANE_RAFT)) {
            return true;
        }
    }
    return false;
}

/* A sole voter misses nobody, but it may be an old copy of a cluster that has grown since. */
static bool should_announce(const struct node *node)
{
    return !node->restarting && !node->roster.is_removed && !node_is_suspended(node) &&
           (lacks_link(node) || node_is_sole_voter(node));
}

void node_roster_tick(struct node *node)
{
    if (node->roster.head.generation != 0 && node_takes_part(node)) {
        mark_disk(node);
    }
    if (should_announce(node)) {
        roster_broadcast_announce(&node->roster.state->broadcast);
    }
    node_lineage_tick(node);
}

uint64_t node_roster_deadline_ns(const struct node *node)
{
    const uint64_t announce_ns = should_announce(node)
                                     ? roster_broadcast_due_ns(&node->roster.state->broadcast)
                                     : UINT64_MAX;
    const uint64_t lineage_ns = node_lineage_deadline_ns(node);
    return announce_ns < lineage_ns ? announce_ns : lineage_ns;
}

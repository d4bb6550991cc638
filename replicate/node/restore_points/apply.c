/* Applies log entries that change the list of restore points. An entry holds only the new list:
 *
 *   its rewind names the next epoch    the target's image becomes the checkpoint, and memory
 *                                      is reloaded as after a start
 *   it ends with a new restore point   a checkpoint begins here, and becomes its image
 *   otherwise                          a checkpoint follows soon, and frees what was dropped
 *
 * The entry is retried until the store is ready, and later entries wait. */
#include "include/event.h"
#include "replicate/node/node_internal.h"
#include "replicate/store/store_discard.h"

enum { MS = 1000000 };

static void take_list(struct node *node, const struct moment_list *list)
{
    struct keeper *keeper = &node->keeper;
    if (list->count == 0) {
        keeper->empty_since_ns = node_now_ns(node);
    }
    if (list->last_number != keeper->list.last_number) {
        keeper->newest_since_ns = node_now_ns(node);
    }
    keeper->list = *list;
    keeper->speaks |= !moment_list_is_blank(list);
    keeper->waits = false;
    keeper->back = BACK_NONE;
    keeper->verified = 0;
    store_moment_unload(node->store, &keeper->back);
}

void keeper_restart(struct node *node)
{
    take_list(node, store_moments(node->store));
}

/* Whether the store is free for the entry, which preempts the transfer of a restore point. */
static bool take_store(struct node *node)
{
    catchup_yield_moment(node->catchup);
    store_moment_unload(node->store, &node->keeper.request);
    return store_idle(node->store) && !catchup_receiving(node->catchup);
}

/* -- keeping -- */

static enum status keep(struct node *node, struct checkpoint *place, const struct moment *moment)
{
    struct keeper *keeper = &node->keeper;
    struct world_facts world;
    world_facts(node->world, &world);
    if (node->blocked.skips || moment->epoch != world.committed || moment->digest != world.digest ||
        !world_pipeline_empty(node->world) || catchup_receiving_checkpoint(node->catchup)) {
        keeper->unkept = moment->number;
        return STATUS_OK; /* it comes from a peer later */
    }
    if (!take_store(node)) {
        return STATUS_BUSY;
    }
    enum status status = node_checkpoint_begin(node, place, &keeper->draft);
    if (status == STATUS_NO_SPACE && node_make_room(node, MOMENT_RANK_NAMED)) {
        return STATUS_BUSY;
    }
    *(status == STATUS_OK ? &keeper->keeping : &keeper->unkept) = moment->number;
    return STATUS_OK;
}

bool keeper_delays(const struct node *node, const struct group_entry *entry)
{
    return (node->keeper.keeping != 0 && entry->type == GROUP_ENTRY_RESET) ||
           (!world_hosting(node->world) && store_copies_short(node->store));
}

/* -- going back -- */

/* Others have gone back, or will: a checkpoint of the leader stands behind that. A leader can take
 * none, so it lets the others lead in turn. */
void keeper_ask_for_rescue(struct node *node)
{
    struct keeper *keeper = &node->keeper;
    unsigned leader = node_leader(node), self = node->boot->node_number;
    if (node_now_ns(node) < keeper->rescue_ns || leader == 0) {
        return;
    }
    keeper->rescue_ns = node_now_ns(node) + (uint64_t)MOMENTS_ASK_MS * MS;
    if (leader != self) {
        if (!catchup_receiving(node->catchup)) {
            catchup_ask(node->catchup, leader, 0);
        }
        return;
    }
    for (unsigned tried = 0; tried < MACHINE_PEERS_MAX; tried++) {
        keeper->rescuer = keeper->rescuer % MACHINE_PEERS_MAX + 1;
        if (keeper->rescuer != self && peers_is_up(node->peers, keeper->rescuer, PEERS_LANE_RAFT) &&
            group_give_way(node->group, keeper->rescuer) == STATUS_OK) {
            return;
        }
    }
}

static void lack(struct node *node, uint32_t number)
{
    if (node_is_sole_voter(node)) {
        node_stand_aside(
            node, STORE_DISK_CORRUPT,
            "the world is to be rewound to restore point %u, which cannot be read any more",
            (unsigned)number);
        return;
    }
    node_log(
        node, LOG_WARNING,
        "the world is rewound to restore point %u, which this node lacks: it takes a checkpoint",
        (unsigned)number);
    node->keeper.back = BACK_LACKING;
    group_stuck(node->group);
}

static void read_step(struct node *node, const struct checkpoint *place)
{
    struct keeper *keeper = &node->keeper;
    const struct moment_rewind *rewind = &keeper->draft.rewind;
    if (keeper->back == BACK_NONE && !take_store(node)) {
        return;
    }
    keeper->back = BACK_READING;
    enum status status = store_moment_load(node->store, &keeper->back, rewind->number);
    if (status == STATUS_OK && keeper->verified != rewind->number) {
        status = store_moment_verify(node->store);
    }
    if (status == STATUS_OK) {
        store_tell_moments(node->store, &keeper->draft);
        status = store_moment_go_back(node->store, place, rewind);
    }
    if (status == STATUS_OK) {
        keeper->back = BACK_WRITING;
    } else if (status == STATUS_NO_SPACE && node_make_room(node, MOMENT_RANK_NAMED)) {
        keeper->back = BACK_NONE;
    } else if (status != STATUS_BUSY) {
        lack(node, rewind->number);
    }
}

static enum status go_back(struct node *node, const struct checkpoint *place)
{
    struct keeper *keeper = &node->keeper;
    const struct moment_rewind *rewind = &keeper->draft.rewind;
    if (keeper->back == BACK_NONE || keeper->back == BACK_READING) {
        read_step(node, place);
    }
    if (keeper->back != BACK_WRITING || store_checkpointing(node->store)) {
        return STATUS_BUSY;
    }
    if (store_checkpoint(node->store)->raft_index < place->raft_index) {
        keeper->back = BACK_NONE; /* the disk failed: once more */
        return STATUS_BUSY;
    }
    if (node->leading && rewind->present == 0) {
        node_event(node, LOG_WARNING, EVENT_WORLD,
                   "the world is rewound to restore point %u, on request; the state before could "
                   "not be read, and is discarded",
                   (unsigned)rewind->number);
    } else if (node->leading) {
        node_event(node, LOG_WARNING, EVENT_WORLD,
                   "the world is rewound to restore point %u, on request; restore point %u has the "
                   "state before",
                   (unsigned)rewind->number, (unsigned)rewind->present);
    }
    keeper_host_end(node);
    world_step_down(node->world);
    if (!node->blocked.skips) {
        world_access_keep(node->world);
    }
    node_begin_filling(node);
    return STATUS_OK;
}

/* -- the entry -- */

static enum status open_list(struct node *node, const struct group_entry *entry,
                             const uint8_t *body)
{
    struct moment_list *list = &node->keeper.draft;
    struct seal_context context = seal_context_delta(entry->world, entry->epoch, 0, 1);
    if (entry->parts != 1 || entry->bytes != sizeof *list) {
        return STATUS_UNKNOWN_VERSION;
    }
    enum status status =
        seal_open_body(&node->keys, &context, entry->nonce, body, sizeof *list, entry->tag, list);
    return status == STATUS_OK ? moment_list_check(list) : STATUS_CORRUPT;
}

enum status keeper_apply(struct node *node, uint64_t index, uint64_t term,
                         const struct group_entry *entry, const uint8_t *body)
{
    struct keeper *keeper = &node->keeper;
    const struct moment_list *list = &keeper->draft;
    enum status status = open_list(node, entry, body);
    if (status != STATUS_OK) {
        return status;
    }
    struct checkpoint place = {0};
    group_applied(node->group, &place.raft_index, &place.raft_term, &place.configuration_index,
                  place.members, &place.member_count);
    place.raft_index = index;
    place.raft_term = term;
    const struct moment *last = list->count > 0 ? &list->moments[list->count - 1] : NULL;
    if (list->rewind.epoch > entry->epoch) {
        bool is_next =
            list->rewind.epoch == entry->epoch + 1 && entry->epoch == node_applied_epoch(node);
        status = is_next ? go_back(node, &place) : STATUS_INVALID;
    } else if (last != NULL && restore_point_in(&keeper->list, last->number) == NULL) {
        status = keep(node, &place, last);
    }
    keeper->waits = status == STATUS_BUSY;
    if (status == STATUS_OK) {
        take_list(node, list);
        keeper->list_index = index;
        keeper->speaks = true;
        keeper->submitted = keeper->holds = false;
    }
    return status;
}

/* -- the loop -- */

bool keeper_counts(const struct node *node)
{
    return store_upkeep_deadline_ns(node->store) != UINT64_MAX ||
           node->keeper.list_index > store_checkpoint(node->store)->raft_index;
}

bool keeper_needs_store(const struct node *node)
{
    const struct keeper *keeper = &node->keeper;
    return keeper->holds || (keeper->waits && keeper->back != BACK_LACKING);
}

bool keeper_hurries(const struct node *node)
{
    const struct keeper *keeper = &node->keeper;
    const struct moment *moment =
        keeper->keeping != 0 ? restore_point_in(&keeper->list, keeper->keeping) : NULL;
    return keeper->waits || keeper->request.token != 0 ||
           (moment != NULL && moment->kind != MOMENT_SCHEDULED);
}

/* The command reads a checkpoint that it cannot pin if there is no leader, and may read a later one
 * than it has pinned. */
static bool may_discard(const struct node *node)
{
    return node_leader(node) != 0 && node->keep_until_ns == 0;
}

static uint64_t discard_deadline_ns(const struct node *node)
{
    const uint64_t deadline_ns = store_discard_deadline_ns(node->store);
    return deadline_ns != UINT64_MAX && may_discard(node) ? deadline_ns : UINT64_MAX;
}

void keeper_tick(struct node *node)
{
    struct keeper *keeper = &node->keeper;
    if (keeper->keeping != 0 && !store_checkpointing(node->store)) {
        if (!store_moment_held(node->store, keeper->keeping)) {
            keeper->unkept = keeper->keeping;
        }
        keeper->keeping = 0;
    }
    if (keeper->back == BACK_LACKING) {
        keeper_ask_for_rescue(node);
    }
    store_upkeep_step(node->store);
    keeper_release_survey(node);
    if (discard_deadline_ns(node) != UINT64_MAX) {
        store_discard_step(node->store);
    }
    node->checkpoint_wanted |= keeper->list_index > store_checkpoint(node->store)->raft_index;
    keeper_leader_tick(node);
    world_hold_for_moment(node->world, keeper->holds || store_copies_short(node->store));
}

uint64_t keeper_deadline_ns(const struct node *node)
{
    /* The schedule and what peers lack are looked at while the node is awake anyway. */
    const uint64_t upkeep_ns = store_upkeep_deadline_ns(node->store);
    const uint64_t discard_ns = discard_deadline_ns(node);
    const uint64_t store_ns = upkeep_ns < discard_ns ? upkeep_ns : discard_ns;
    if (node->keeper.request.kind == REQUEST_NONE && node->access.epoch == 0) {
        return store_ns;
    }
    uint64_t retry_ns = node_now_ns(node) + MOMENTS_RETRY_US * 1000ull;
    return store_ns < retry_ns ? store_ns : retry_ns;
}

/* Which restore points give way when space is short, and the events that say so.
 *
 *   when                                     who         drops
 *   the checkpoint's headroom is used        the leader  scheduled ones from the list, oldest first
 *   a checkpoint does not fit                each node   images from its own disk, by rank
 *
 * A named or undo point stays in the list when its last image is gone. So its loss is known after
 * any restart or failover, until the owner drops it. */
#include <stdio.h>
#include <string.h>

#include "include/event.h"
#include "replicate/node/node_internal.h"
#include "replicate/world/crash_points.h"

enum { MS = 1000000 };

/* --- Uses --- */

struct restore_point_uses keeper_uses(const struct node *node)
{
    const struct keeper *keeper = &node->keeper;
    struct restore_point_uses uses = {.target = keeper->targets[node_leader(node)]};
    if (keeper->back != BACK_NONE) {
        uses.target = keeper->draft.rewind.number;
    } else if (keeper->request.kind == REQUEST_REWIND) {
        uses.target = keeper->request.number;
    }
    for (unsigned i = 0; i < MOMENTS_READERS_MAX; i++) {
        const struct keeper_reader *reader = &keeper->readers[i];
        uses.read[i] = node_now_ns(node) < reader->until_ns ? reader->number : 0;
    }
    return uses;
}

void keeper_hold(struct node *node, uint64_t token, uint32_t number)
{
    struct keeper_reader *readers = node->keeper.readers, *place = &readers[0];
    for (unsigned i = 1; i < MOMENTS_READERS_MAX && place->token != token; i++) {
        if (readers[i].token == token || readers[i].until_ns < place->until_ns) {
            place = &readers[i];
        }
    }
    if (number != 0) {
        const uint64_t until_ns = node_now_ns(node) + (uint64_t)MOMENTS_HOLD_MS * MS;
        *place = (struct keeper_reader){.token = token, .until_ns = until_ns, .number = number};
    } else if (place->token == token) {
        *place = (struct keeper_reader){0};
    }
}

unsigned keeper_readers(const struct node *node, uint32_t number)
{
    const struct restore_point_uses uses = keeper_uses(node);
    unsigned count = 0;
    for (unsigned i = 0; i < MOMENTS_READERS_MAX; i++) {
        count += uses.read[i] == number;
    }
    return count;
}

/* --- Room --- */

/* A new name must leave the headroom free, or the next writes would cost an older name. What
 * scheduled restore points take counts as free. */
static uint32_t spare_for_name(const struct node *node)
{
    const struct moment_list *list = store_moments(node->store);
    const struct restore_point_uses uses = keeper_uses(node);
    uint32_t spare = store_headroom_slots(node->store);
    for (uint32_t row = 0; row < list->count; row++) {
        if (moment_rank(&list->moments[row], &uses) == MOMENT_RANK_SCHEDULED) {
            const uint32_t slots = store_moment_slots(node->store, list->moments[row].number);
            spare -= slots < spare ? slots : spare;
        }
    }
    return spare;
}

enum status keeper_find_room(struct node *node, enum moment_kind kind)
{
    if (!store_idle(node->store) || catchup_receiving(node->catchup)) {
        return STATUS_BUSY;
    }
    const uint32_t spare = kind == MOMENT_NAMED ? spare_for_name(node) : 0;
    if (store_checkpoint_fits(node->store, world_image(node->world), spare)) {
        return STATUS_OK;
    }
    store_tell_moments(node->store, &node->keeper.list); /* one may just have been dropped */
    return node_make_room(node, MOMENT_RANK_SCHEDULED) ? STATUS_BUSY : STATUS_NO_SPACE;
}

/* The newest stays: it is the way back from whatever has just taken so much. */
void keeper_trim(const struct node *node, struct moment_list *list)
{
    const struct restore_point_uses uses = keeper_uses(node);
    const uint32_t slots_max = store_points_slots_max(node->store);
    uint32_t slots = store_points_slots(node->store);
    for (uint32_t row = 0; row + 1 < list->count;) {
        const struct moment *moment = &list->moments[row];
        if (moment_rank(moment, &uses) != MOMENT_RANK_SCHEDULED ||
            (slots <= slots_max && !keeper_is_lost(node, moment))) {
            row++;
            continue;
        }
        const uint32_t freed = store_moment_slots(node->store, moment->number);
        slots -= freed < slots ? freed : slots;
        moment_list_remove(list, moment->number);
    }
}

/* The lowest goes first. Among named or undo points, one that would free next to nothing waits. */
static unsigned worth_of(const struct node *node, const struct moment *moment,
                         enum moment_rank rank)
{
    const bool is_small = store_moment_slots(node->store, moment->number) <
                          store_points_slots(node->store) / (2 * MOMENTS_MAX);
    return 2 * (unsigned)rank + (rank >= MOMENT_RANK_UNDO && is_small);
}

/* Of these the newer one goes first: in a crash loop the oldest has the objects. */
static bool are_crash_points(const struct moment *one, const struct moment *other)
{
    return moment_kind_of(one) == MOMENT_BEFORE_CRASH &&
           moment_kind_of(other) == MOMENT_BEFORE_CRASH;
}

bool keeper_sacrifice(struct node *node, enum moment_rank last)
{
    if (store_reclaim(node->store)) {
        return true;
    }
    const struct moment_list *list = store_moments(node->store);
    const struct restore_point_uses uses = keeper_uses(node);
    const struct moment *least = NULL;
    unsigned least_worth = 0;
    for (uint32_t row = 0; row < list->count; row++) {
        const struct moment *moment = &list->moments[row];
        const enum moment_rank rank = moment_rank(moment, &uses);
        const unsigned worth = worth_of(node, moment, rank);
        if (rank <= last && store_keeps_point(node->store, moment->number) &&
            (least == NULL || worth < least_worth ||
             (worth == least_worth && are_crash_points(least, moment)))) {
            least = moment;
            least_worth = worth;
        }
    }
    if (least == NULL) {
        return false;
    }
    char what[64];
    (void)snprintf(what, sizeof what, "is dropped from the disk of node %u, which is full",
                   (unsigned)node->boot->node_number);
    keeper_event(node, least, what);
    node->keeper.short_ms = node_clock_own_ns(node) / MS;
    store_moment_forget(node->store, least->number);
    return true;
}

void keeper_release_survey(struct node *node)
{
    const uint32_t number = store_survey_awaits(node->store);
    if (number == 0) {
        return;
    }
    const struct moment *point = restore_point_in(&node->keeper.list, number);
    const bool is_only_copy = point != NULL && store_keeps_point(node->store, number) &&
                              keeper_holders(node, number) == 0;
    const bool stops_node = node_checkpoint_is_urgent(node) || node->keeper.waits ||
                            catchup_receiving_checkpoint(node->catchup);
    if (is_only_copy && !stops_node) {
        return;
    }
    if (is_only_copy) {
        keeper_event(node, point,
                     "is dropped from a disk: it is damaged, and hides the free space");
    }
    store_moment_forget(node->store, number);
}

/* --- Losses --- */

bool keeper_is_lost(const struct node *node, const struct moment *moment)
{
    const struct keeper *keeper = &node->keeper;
    /* Until it is in this node's checkpoint, nodes may still be writing it. */
    if (keeper_holders(node, moment->number) > 0 || keeper_is_damaged(node, moment->number) ||
        restore_point_in(store_moments(node->store), moment->number) == NULL) {
        return false;
    }
    FOR_EACH_NODE (peer, node_peers(node)) {
        if (!keeper->heard[peer]) {
            return false;
        }
    }
    return true;
}

static bool was_reported(const struct keeper *keeper, uint32_t number)
{
    for (uint32_t i = 0; i < MOMENTS_MAX; i++) {
        if (keeper->lost[i] == number) {
            return true;
        }
    }
    return false;
}

void keeper_report_losses(struct node *node)
{
    struct keeper *keeper = &node->keeper;
    uint32_t lost[MOMENTS_MAX] = {0}, count = 0;
    for (uint32_t row = 0; row < keeper->list.count; row++) {
        const struct moment *moment = &keeper->list.moments[row];
        if (moment->kind == MOMENT_SCHEDULED || !keeper_is_lost(node, moment)) {
            continue;
        }
        lost[count++] = moment->number;
        if (!was_reported(keeper, moment->number)) {
            keeper_event(node, moment, "is lost: it is on no disk any more");
        }
    }
    memcpy(keeper->lost, lost, sizeof lost);
}

void keeper_event(const struct node *node, const struct moment *moment, const char *what)
{
    const enum moment_kind kind = moment_kind_of(moment);
    const char *label = kind == MOMENT_NAMED ? moment->name : moment_kind_word(kind);
    node_event(node, LOG_WARNING, EVENT_HISTORY, "restore point %u (%s) %s",
               (unsigned)moment->number, label, what);
}

/* The leader changes the list of restore points: on schedule, to free space, or on request. One
 * request and one log entry are pending at a time.
 *
 * A restore point's entry follows the last closed epoch into the log. No epoch is closed until it
 * is applied, so clients wait for one commit. A rewind:
 *
 *   step    world    action                              next   when
 *   CHECK   runs     find space, and read the target     KEEP   a majority has it
 *   KEEP    paused   submit a restore point for undo     KEPT   everything is committed
 *   KEPT    paused   submit the rewind entry             end    the undo point is durable here
 *
 * A leader that skips epochs (node_blocked.h) has no present to keep, and goes from CHECK to KEPT.
 * Its CHECK also reads the block that it lacks, which the target may share with the checkpoint.
 * If a rewind fails or the leader dies before its entry, the world continues unchanged. */
#include <string.h>

#include "include/disk/hash64.h"
#include "include/event.h"
#include "replicate/node/node_internal.h"
#include "replicate/world/crash_points.h"

enum { MS = 1000000, LOOK_MS = 20, EXPIRY_LOOK_MS = 1000 };

static uint64_t scale_ms(const struct keeper *keeper)
{
    return keeper->every_ms != 0 ? keeper->every_ms : MOMENTS_EVERY_MS;
}

uint64_t keeper_every_ms(const struct keeper *keeper)
{
    return retention_every_ms(&keeper->list, scale_ms(keeper));
}

/* The world's clocks now. Those of a stopped one may not be known. */
static struct world_time time_of(const struct node *node)
{
    const struct world_record *record = world_committed_record(node->world);
    struct world_time time;
    world_time(node->world, node_now_ns(node), &time);
    uint64_t wall_ns = time.wall_ns != 0 ? time.wall_ns : node_clock_own_ns(node);
    time.world_ns = time.world_ns > record->clock_ns ? time.world_ns : record->clock_ns;
    time.wall_ns = wall_ns > record->wall_clock_ns ? wall_ns : record->wall_clock_ns;
    return time;
}

static void end_request(struct node *node)
{
    struct keeper *keeper = &node->keeper;
    bool paused = keeper->request.kind == REQUEST_REWIND && keeper->request.step != REWIND_CHECK;
    if (paused && node->move.state != MOVE_DRAINING && node->move.state != MOVE_TRANSFERRING) {
        world_pause(node->world, false);
    }
    store_moment_unload(node->store, &keeper->request);
    keeper->request = (struct keeper_request){.kind = REQUEST_NONE};
    keeper->holds = keeper->holds && keeper->submitted;
    keeper->verified = 0;
}

void keeper_host_end(struct node *node)
{
    node->keeper.submitted = false;
    end_request(node);
}

static void fail(struct node *node, enum status status, const char *reason)
{
    struct keeper *keeper = &node->keeper;
    keeper->failed_token = keeper->request.token;
    keeper->failure = status;
    keeper->failure_reason = reason;
    end_request(node);
}

/* -- entries -- */

/* May an entry follow the last closed epoch now? If that is soon so, no other epoch is closed. */
static bool may_submit(struct node *node, uint64_t *epoch, uint64_t *digest)
{
    struct keeper *keeper = &node->keeper;
    if (!group_room(node->group, 1, sizeof keeper->sealed)) {
        node->checkpoint_wanted |= !group_transferring(node->group);
        return false;
    }
    keeper->holds = true;
    keeper->draft = keeper->list;
    const bool is_submitted = world_last_closed(node->world, epoch, digest);
    *epoch = node->blocked.skips ? node_applied_epoch(node) : *epoch;
    return is_submitted;
}

static bool submit(struct node *node, uint64_t epoch)
{
    struct keeper *keeper = &node->keeper;
    struct group_entry entry = {.type = GROUP_ENTRY_EPOCH,
                                .world = MOMENT_LIST_WORLD,
                                .epoch = epoch,
                                .parts = 1,
                                .bytes = sizeof keeper->sealed};
    struct seal_context context = seal_context_delta(entry.world, epoch, 0, 1);
    node->machine->entropy(node->machine->context, entry.nonce, sizeof entry.nonce);
    seal_body(&node->keys, &context, entry.nonce, &keeper->draft, entry.bytes, keeper->sealed,
              entry.tag);
    entry.check = hash64(epoch, keeper->sealed, entry.bytes);
    uint64_t index;
    keeper->submitted = group_submit(node->group, &entry, keeper->sealed, &index) == STATUS_OK;
    keeper->holds = keeper->submitted;
    return keeper->submitted;
}

/* False: not yet, or the request has failed. */
static bool has_room(struct node *node, enum moment_kind kind)
{
    struct keeper_request *request = &node->keeper.request;
    if (request->has_room) {
        return true;
    }
    catchup_yield_moment(node->catchup);
    const enum status status = keeper_find_room(node, kind);
    request->has_room = status == STATUS_OK;
    if (status == STATUS_NO_SPACE) {
        fail(node, status,
             "the disks are too full to keep the present as a restore point without losing "
             "another one");
    }
    return status == STATUS_OK;
}

/* Submit a restore point of the current state. Returns its number; 0: not yet, or it failed. */
static uint32_t submit_present(struct node *node, struct moment moment)
{
    struct keeper *keeper = &node->keeper;
    const struct keeper_request *request = &keeper->request;
    if (request->token != 0) {
        catchup_yield_moment(node->catchup);
    }
    if (!store_idle(node->store) || catchup_receiving(node->catchup) ||
        (request->token != 0 && !has_room(node, (enum moment_kind)moment.kind)) ||
        !may_submit(node, &moment.epoch, &moment.digest)) {
        return 0;
    }
    const struct restore_point_uses uses = keeper_uses(node);
    moment.world = WORLD_NUMBER;
    moment.time_ms = time_of(node).wall_ns / MS;
    crash_points_admit(&keeper->draft, &moment);
    const struct moment *displaced = moment_list_displaced(&keeper->draft, &uses);
    displaced = displaced != NULL ? restore_point_in(&keeper->list, displaced->number) : NULL;
    uint32_t number = moment_list_add(&keeper->draft, &moment, &uses);
    if (moment.kind == MOMENT_SCHEDULED) {
        retention_thin(&keeper->draft, moment.time_ms, scale_ms(keeper), &uses);
    }
    if (request->kind == REQUEST_KEEP && request->token != 0) {
        keeper->draft.asked_token = request->token;
        keeper->draft.asked_number = number;
    }
    if (!submit(node, moment.epoch)) {
        return 0;
    }
    if (displaced != NULL) {
        keeper_event(node, displaced, "is dropped: the list of restore points is full");
    }
    return number;
}

/* Events precede the commit, so that no failover can hide a drop. */
static void report_drops(const struct node *node)
{
    const struct keeper *keeper = &node->keeper;
    for (uint32_t row = 0; row < keeper->list.count; row++) {
        const struct moment *moment = &keeper->list.moments[row];
        if (restore_point_in(&keeper->draft, moment->number) != NULL) {
            continue;
        }
        if (keeper->request.kind == REQUEST_TRIM) {
            keeper_event(node, moment,
                         keeper_is_lost(node, moment) ? "is dropped: it is on no disk any more"
                                                      : "is dropped: the disks are nearly full");
        } else if (moment->kind != MOMENT_SCHEDULED) {
            node_event(node, LOG_INFO, EVENT_HISTORY, "restore point %u is dropped on request",
                       (unsigned)moment->number);
        }
    }
}

static void drop_step(struct node *node)
{
    struct keeper *keeper = &node->keeper;
    struct moment_list *list = &keeper->draft;
    uint64_t epoch, digest;
    if (!may_submit(node, &epoch, &digest)) {
        return;
    }
    if (keeper->request.kind == REQUEST_TRIM) {
        const bool is_short = store_points_slots(node->store) > store_points_slots_max(node->store);
        keeper_trim(node, list);
        list->short_ms = is_short ? time_of(node).wall_ns / MS : list->short_ms;
    } else {
        moment_list_remove(list, keeper->request.number);
    }
    if (list->count == keeper->list.count || submit(node, epoch)) {
        report_drops(node);
        keeper->holds = false; /* nobody needs the image as it is */
        end_request(node);
    }
}

/* Returns how many restore points that drops. */
static unsigned draft_retention(struct node *node, struct retention retention)
{
    struct keeper *keeper = &node->keeper;
    struct restore_point_uses uses = keeper_uses(node);
    uses.idle_ms = (node_now_ns(node) - keeper->newest_since_ns) / MS;
    keeper->draft = keeper->list;
    retention_set(&keeper->draft, retention);
    retention_thin(&keeper->draft, time_of(node).wall_ns / MS, scale_ms(keeper), &uses);
    return keeper->list.count - keeper->draft.count;
}

static void retain_step(struct node *node)
{
    struct keeper *keeper = &node->keeper;
    const struct retention wanted = keeper->request.retention;
    uint64_t epoch, digest;
    if (!may_submit(node, &epoch, &digest)) {
        return;
    }
    const unsigned dropped = draft_retention(node, wanted);
    if (!submit(node, epoch)) {
        return;
    }
    if (!retention_equals(wanted, retention_of(&keeper->list))) {
        node_event(node, LOG_INFO, EVENT_HISTORY,
                   "the retention is set to every %u min, for %u min; restore points dropped: %u",
                   (unsigned)wanted.every_minutes, (unsigned)wanted.keep_minutes, dropped);
    }
    keeper->holds = false;
    end_request(node);
}

/* -- going back -- */

static void check_step(struct node *node)
{
    struct keeper *keeper = &node->keeper;
    uint32_t number = keeper->request.number;
    if (keeper_holders(node, number) == 0 && keeper->keeping != number) {
        fail(node, STATUS_REFUSED,
             keeper_is_damaged(node, number)
                 ? "this restore point is damaged on each disk that has it; `scrub` reads it again"
                 : "no node that runs has this restore point on its disk");
        return;
    }
    if (!keeper_most_hold(node, number) || !store_moment_held(node->store, number)) {
        store_moment_unload(node->store, &keeper->request);
        return; /* they take it from each other */
    }
    if (!node->blocked.skips && !has_room(node, MOMENT_BEFORE_REWIND)) {
        return;
    }
    catchup_yield_moment(node->catchup);
    enum status status = store_moment_load(node->store, &keeper->request, number);
    if (status == STATUS_OK) {
        status = store_moment_verify(node->store);
    }
    if (status == STATUS_OK && node->blocked.skips) {
        status = store_point_read_page(node->store, node->blocked.page, NULL);
    }
    if (status == STATUS_OK) {
        store_moment_unload(node->store, &keeper->request);
        keeper->request.step = node->blocked.skips ? REWIND_KEPT : REWIND_KEEP;
        keeper->request.has_room = false; /* the world has run since */
    } else if (status != STATUS_BUSY) {
        fail(node, STATUS_CORRUPT,
             "a block of this restore point is damaged, and no node that answers has a good copy; "
             "`restore --at` saves the rest");
    }
}

void keeper_target_lacks_room(struct node *node, uint32_t number)
{
    const struct keeper_request *request = &node->keeper.request;
    if (request->kind == REQUEST_REWIND && request->number == number) {
        fail(node, STATUS_NO_SPACE,
             "the leader's disk is too full to fetch this restore point from another node");
    }
}

static void back_step(struct node *node)
{
    struct keeper *keeper = &node->keeper;
    const struct keeper_request *request = &keeper->request;
    uint64_t epoch, digest;
    if (keeper->keeping != 0 || !world_drained(node->world)) {
        return;
    }
    if (!node->blocked.skips && !store_moment_held(node->store, request->present)) {
        fail(node, STATUS_NO_SPACE, "the host's disk could not keep the present");
        return;
    }
    if (!keeper_most_hold(node, request->number) ||
        !store_moment_held(node->store, request->number)) {
        end_request(node); /* a node was lost: the client's retry starts over */
        return;
    }
    if (!may_submit(node, &epoch, &digest)) {
        return;
    }
    struct world_time time = time_of(node);
    keeper->draft.rewind = (struct moment_rewind){
        .epoch = epoch + 1,
        .token = request->token,
        .time_ms = restore_point_in(&keeper->list, request->number)->time_ms,
        .clock_ns = time.world_ns,
        .wall_clock_ns = time.wall_ns,
        .off_ns = node->blocked.skips ? 0 : world_off_ns(node->world),
        .number = request->number,
        .present = request->present,
    };
    keeper->verified = submit(node, epoch) ? request->number : 0;
}

static void rewind_step(struct node *node)
{
    struct keeper_request *request = &node->keeper.request;
    if (request->step == REWIND_CHECK) {
        check_step(node);
    }
    if (request->kind != REQUEST_REWIND || request->step == REWIND_CHECK) {
        return;
    }
    world_pause(node->world, true);
    if (request->step == REWIND_KEPT) {
        back_step(node);
    } else if (world_drained(node->world)) {
        request->present = submit_present(node, (struct moment){.kind = MOMENT_BEFORE_REWIND});
        request->step = request->present != 0 ? REWIND_KEPT : request->step;
    }
}

/* -- what is asked for -- */

/* Why `request` cannot be done; OK: it can. */
static enum status judge(const struct node *node, const struct keeper_request *request,
                         const char **reason)
{
    const struct moment_list *list = &node->keeper.list;
    bool named = request->kind == REQUEST_KEEP && request->moment.kind == MOMENT_NAMED;
    if (request->kind == REQUEST_REWIND && restore_point_in(list, request->number) == NULL) {
        *reason = "there is no such restore point";
        return STATUS_NOT_FOUND;
    }
    if (named && moment_list_named(list) == MOMENTS_NAMED_MAX) {
        *reason = "no more restore points can have a name: drop one first";
        return STATUS_FULL;
    }
    *reason = NULL;
    if (request->kind != REQUEST_DROP && !node->blocked.skips &&
        world_committed_record(node->world)->life == WORLD_LIFE_NONE) {
        *reason = "there is no world yet";
    } else if (named && moment_list_find_name(list, request->moment.name) != NULL) {
        *reason = "a restore point has this name already: drop it, or choose another name";
    }
    return *reason != NULL ? STATUS_REFUSED : STATUS_OK;
}

enum status keeper_ask(struct node *node, const struct keeper_request *request, const char **reason)
{
    struct keeper *keeper = &node->keeper;
    struct keeper_request *own = &keeper->request;
    if (request->token != 0 && request->token == keeper->failed_token) {
        *reason = keeper->failure_reason;
        return keeper->failure;
    }
    if (own->kind == request->kind && own->token == request->token &&
        own->number == request->number) {
        own->asked_ns = node_now_ns(node);
        return STATUS_OK;
    }
    if (own->token != 0) {
        *reason = "another restore point or a rewind is in progress";
        return STATUS_BUSY;
    }
    if (keeper->submitted) {
        return STATUS_OK; /* that may be its own entry: the list will show */
    }
    enum status status = judge(node, request, reason);
    if (status == STATUS_OK) {
        end_request(node); /* what nobody asked for is soon due again */
        *own = *request;
        own->asked_ns = node_now_ns(node);
    }
    return status;
}

/* -- what is due -- */

static bool restore_point_is_due(const struct node *node, const struct world_facts *world)
{
    const struct keeper *keeper = &node->keeper;
    const struct moment_list *list = &keeper->list;
    if (world->life != WORLD_LIFE_RUNNING || world->only_looked_at) {
        return false;
    }
    const struct moment *last = crash_points_newest_other(list);
    if (last == NULL) {
        return node_now_ns(node) - keeper->empty_since_ns >= keeper_every_ms(keeper) * MS;
    }
    /* After a restart the clock may be a little behind the last one's time; after a step, far. */
    const uint64_t now_ms = time_of(node).wall_ns / MS;
    return last->epoch != world->epoch && (now_ms >= last->time_ms + keeper_every_ms(keeper) ||
                                           now_ms + MOMENTS_EVERY_MS < last->time_ms);
}

static bool trim_is_due(struct node *node)
{
    struct keeper *keeper = &node->keeper;
    keeper->draft = keeper->list;
    keeper_trim(node, &keeper->draft);
    return keeper->draft.count != keeper->list.count;
}

/* The default retention applies only when a restore point is added. One that the owner has set also
 * frees the space of an idle world, but not of one that has stopped. */
static bool expiry_is_due(struct node *node, const struct world_facts *world)
{
    struct keeper *keeper = &node->keeper;
    if (!retention_is_set(&keeper->list) || world->life != WORLD_LIFE_RUNNING ||
        node_now_ns(node) < keeper->expiry_ns) {
        return false;
    }
    keeper->expiry_ns = node_now_ns(node) + (uint64_t)EXPIRY_LOOK_MS * MS;
    return draft_retention(node, keeper->list.retention) > 0;
}

static void look(struct node *node, const struct world_facts *world)
{
    struct keeper_request *request = &node->keeper.request;
    node->keeper.look_ns = node_now_ns(node) + (uint64_t)LOOK_MS * MS;
    keeper_report_losses(node);
    if (keeper_counts(node)) {
        return; /* freeing space has priority over the next restore point */
    }
    if (trim_is_due(node)) {
        request->kind = REQUEST_TRIM;
    } else if (restore_point_is_due(node, world)) {
        request->kind = REQUEST_KEEP;
        request->moment.kind = MOMENT_SCHEDULED;
    } else if (expiry_is_due(node, world)) {
        request->kind = REQUEST_RETAIN;
        request->retention = node->keeper.list.retention;
    }
    request->asked_ns = node_now_ns(node);
}

static bool is_given_up(const struct node *node)
{
    const struct keeper_request *request = &node->keeper.request;
    bool forgotten = request->step != REWIND_KEPT &&
                     node_now_ns(node) - request->asked_ns > (uint64_t)MOMENTS_REQUEST_MS * MS;
    return forgotten || node_move_deadline_ns(node) != UINT64_MAX;
}

void keeper_leader_tick(struct node *node)
{
    struct keeper *keeper = &node->keeper;
    struct keeper_request *request = &keeper->request;
    if (node->blocked.skips && request->kind == REQUEST_REWIND && !keeper->submitted) {
        keeper->holds = false;
        rewind_step(node);
        return;
    }
    if (!world_hosting(node->world) || keeper->submitted ||
        (request->kind == REQUEST_NONE && node_now_ns(node) < keeper->look_ns)) {
        return;
    }
    struct world_facts world;
    world_facts(node->world, &world);
    keeper->holds = false;
    if (world.life == WORLD_LIFE_RUNNING && world.committed == keeper->list.rewind.epoch) {
        return; /* only the list knows yet that it went back */
    }
    if (request->kind == REQUEST_NONE) {
        look(node, &world);
    }
    if (request->kind == REQUEST_NONE) {
        return;
    }
    if (is_given_up(node) ||
        (request->kind == REQUEST_KEEP && submit_present(node, request->moment) != 0)) {
        end_request(node);
    } else if (request->kind == REQUEST_REWIND) {
        rewind_step(node);
    } else if (request->kind == REQUEST_DROP || request->kind == REQUEST_TRIM) {
        drop_step(node);
    } else if (request->kind == REQUEST_RETAIN) {
        retain_step(node);
    }
}

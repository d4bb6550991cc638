/* What the running world does to the kernel: calls and page faults. Everything it says is checked (RING):
 * the arguments of calls by replicate/world/world_rules.h. */
#include <stdio.h>
#include <string.h>

#include "include/abi/backlog.h"
#include "include/abi/cluster.h"
#include "include/abi/crashes.h"
#include "include/abi/defects.h"
#include "replicate/world/crash_points.h"
#include "replicate/world/dry_run.h"
#include "replicate/world/restore_point_list.h"
#include "replicate/world/world_code.h"
#include "replicate/world/world_internal.h"

static uint64_t failure(int64_t number)
{
    return (uint64_t)-number;
}

/* -- waiting -- */

bool world_wait_over(const struct world *world)
{
    const struct machine_cores *cores = world->machine->cores;
    return world->wake || (cores != NULL && cores->has_returned) ||
           world_clock_ns(world) >= world->record.wait_deadline_ns;
}

bool world_runnable(const struct world *world)
{
    if (!world->hosting || world->record.life != WORLD_LIFE_RUNNING || world->paused || world->blocked ||
        world->awaits != WORLD_AWAITS_NOTHING || image_capture_excludes_world(world->image) ||
        world_outage_holds(&world->outage) || machine_cores_are_late(world->machine) ||
        world->cores.owes_undo) {
        return false;
    }
    return world->record.waiting == 0 || world_wait_over(world);
}

static bool call_wait(struct world *world, const uint64_t arguments[4], uint64_t *result)
{
    struct world_record *record = &world->record;
    record->wait_deadline_ns = arguments[0];
    record->wait_resumed = arguments[1];
    record->wait_epoch = arguments[2];
    bool epoch_reached = arguments[2] != 0 && world->committed >= arguments[2];
    if (world_wait_over(world) || arguments[1] != world->resumed || epoch_reached || world_frames_pending(world) != 0) {
        world->wake = false;
        world_note_wake(world);
        record->waiting = 0;
        record->wait_deadline_ns = record->wait_resumed = record->wait_epoch = 0;
        *result = 0;
        return true;
    }
    record->waiting = 1;
    return false;
}

/* -- the other calls -- */

/* The epoch is full: the world stands still until it is closed. */
void world_wait_for_room(struct world *world)
{
    world->blocked = world->freeze_asked = true;
    world->blocked_ns = world_machine_ns(world);
}

/* Give `bytes` bytes to the world. False: a page or room is lacking; the world waits and repeats the call. */
static bool give(struct world *world, uint64_t address, const void *data, size_t bytes, uint64_t *result)
{
    const enum status status =
        world_has_room(world) ? world_write(world, address, data, bytes) : STATUS_FULL;
    if (status != STATUS_OK) {
        world_wait_for(world, status, WORLD_NEEDS_OWN);
        return false;
    }
    *result = 0;
    return true;
}

static bool call_entropy(struct world *world, const uint64_t arguments[4], uint64_t *result)
{
    uint8_t bytes[WORLD_ENTROPY_BYTES_MAX];
    world->machine->entropy(world->machine->context, bytes, (size_t)arguments[1]);
    return give(world, arguments[0], bytes, (size_t)arguments[1], result);
}

static uint64_t call_commit(struct world *world, uint64_t epoch)
{
    if (epoch != 0) {
        return world->committed >= epoch ? 1 : 0;
    }
    if (world->dirty_since_ns == 0) {
        return world->epoch;
    }
    world->freeze_asked = true;
    return world->epoch + 1;
}

static uint64_t call_backlog(const struct world *world)
{
    static_assert(EPOCHS_IN_FLIGHT_MAX <= ABI_BACKLOG_IN_FLIGHT_MASK, "the count fits");
    const struct machine_cores *cores = world->machine->cores;
    const uint64_t dirtied =
        world_cores_dirtied(world) - (cores != NULL ? cores->counts.dirtied : 0);
    return abi_backlog_pack((struct abi_backlog){.faults = (uint32_t)dirtied,
                                                 .in_flight = world->flight_count,
                                                 .committed = world->committed});
}

static bool call_status(struct world *world, const uint64_t arguments[4], uint64_t *result)
{
    struct abi_status status = {0};
    world->ops.describe(world->ops.context, &status);
    status.epoch = world->epoch + 1;
    status.epoch_committed = world->committed;
    return give(world, arguments[0], &status, sizeof status, result);
}

static bool call_moment(struct world *world, const uint64_t arguments[4], uint64_t *result)
{
    const struct moment_list *list =
        world->ops.moments == NULL ? NULL : world->ops.moments(world->ops.context);
    struct abi_moment told = {0};
    static_assert(sizeof told.name == MOMENT_NAME_BYTES, "a name fits");
    if (list == NULL || arguments[2] >= list->count) {
        *result = failure(ABI_ENOENT);
        return true;
    }
    const struct moment *moment = &list->moments[arguments[2]];
    told.number = moment->number;
    told.time_ms = moment->time_ms;
    (void)snprintf(told.kind, sizeof told.kind, "%s", moment_kind_word(moment_kind_of(moment)));
    memcpy(told.name, moment->name, sizeof told.name);
    return give(world, arguments[0], &told, sizeof told, result);
}

static uint64_t call_crash_point(const struct world *world, const uint64_t arguments[4])
{
    if (world->ops.crash_point == NULL) {
        return failure(ABI_ENOSYS);
    }
    return (uint64_t)world->ops.crash_point(world->ops.context, arguments[0], arguments[1]);
}

static bool read_event(struct world *world, const uint64_t arguments[4], char *text)
{
    if (!world_read(world, arguments[0], text, (size_t)arguments[1])) {
        return false;
    }
    for (size_t at = 0; at < arguments[1]; at++) {
        if (text[at] < ' ' || text[at] > '~') {
            text[at] = '?';
        }
    }
    return true;
}

static bool call_crash_event(struct world *world, const uint64_t arguments[4], uint64_t *result)
{
    char text[ABI_CRASH_EVENT_BYTES_MAX + 1] = {0};
    if (world->ops.crash_event == NULL) {
        *result = failure(ABI_ENOSYS);
        return true;
    }
    if (!read_event(world, arguments, text)) {
        return false;
    }
    *result = (uint64_t)world->ops.crash_event(world->ops.context, text, arguments[2] != 0);
    return true;
}

static bool call_outage(struct world *world, uint64_t number, const uint64_t arguments[4],
                        uint64_t *result)
{
    char text[ABI_OUTAGE_EVENT_BYTES_MAX + 1] = {0};
    if (world->ops.outage_event == NULL) {
        *result = failure(ABI_ENOSYS);
    } else if (number == ABI_CALL_OUTAGE_LIMIT) {
        if (!world_has_room(world)) { /* the limit must be in the same epoch as the call */
            world_wait_for_room(world);
            return false;
        }
        *result = (uint64_t)world_outage_set_limit(world, arguments[0]);
    } else if (read_event(world, arguments, text)) {
        *result = (uint64_t)world->ops.outage_event(world->ops.context, text);
    } else {
        return false;
    }
    return true;
}

static void call_exit(struct world *world, const uint64_t arguments[4])
{
    char message[WORLD_REASON_BYTES] = "the world ended itself";
    uint64_t bytes = arguments[2];
    bool readable = arguments[1] >= ABI_WORLD_BASE && bytes > 0 && bytes <= 200 && arguments[1] - ABI_WORLD_BASE <= world->record.memory_bytes - bytes;
    if (readable) {
        char text[201] = {0};
        if (!world_read(world, arguments[1], text, (size_t)bytes)) {
            return;
        }
        memcpy(message, text, sizeof text);
    }
    world_stop(world, (uint32_t)arguments[0], message);
}

/* -- for programs beside the world's own code -- */

uint32_t world_abi(const struct world *world)
{
    return world->record.abi_version;
}

void world_heap(const struct world *world, uint32_t *first, uint32_t *end)
{
    const struct heap_pages heap = world_rules_heap(&world->record);
    *first = heap.first;
    *end = heap.end;
}

bool world_give(struct world *world, uint64_t address, const void *data, size_t bytes)
{
    uint64_t ignored;
    if (!world_rules_may_write(&world->record, address, bytes)) {
        world_stop(world, WORLD_STOP_ACCESS, "it wants to be told of a fault or a tick where its memory does not allow that");
        return false;
    }
    return give(world, address, data, bytes, &ignored);
}

/* Whole pages of the heap become zero, as many as DISCARD_STEP_PAGES. */
static bool call_discard(struct world *world, const uint64_t arguments[4], uint64_t *result)
{
    uint64_t address = arguments[0], bytes = arguments[1];
    uint32_t done = 0;
    const uint32_t first = (uint32_t)(abi_place_of(address) / ABI_PAGE_BYTES);
    for (; done < bytes / ABI_PAGE_BYTES && done < DISCARD_STEP_PAGES; done++) {
        bool is_zero = true;
        enum status status = image_is_zero(world->image, first + done, &is_zero);
        if (!is_zero) {
            epoch_size_grow(world);
            status = world_has_room(world) ? image_make_zero(world->image, first + done) : STATUS_FULL;
        }
        if (status != STATUS_OK && done == 0) {
            world_wait_for(world, status, is_zero ? WORLD_NEEDS_SUMS : WORLD_NEEDS_CONTENT);
            return false;
        }
        if (status != STATUS_OK) {
            break;
        }
        if (!is_zero) {
            world_mark_dirty(world);
        }
    }
    *result = done * ABI_PAGE_BYTES;
    return true;
}

bool world_read_clock(const struct world *world, bool wall, uint64_t *ns)
{
    return shared_clock_read(&world->clock_sequence, &world->clock, world->machine, wall, ns);
}

bool world_call(struct world *world, uint64_t number, const uint64_t arguments[4], uint64_t *result)
{
    int64_t refusal = world_rules_check_call(&world->record, number, arguments);
    if (refusal != 0) {
        *result = (uint64_t)refusal;
        return true;
    }
    if (world->is_dry_run && !dry_run_allows(number)) {
        world->paused = true;
        return false;
    }
    switch (number) {
    case ABI_CALL_WAIT:
        return call_wait(world, arguments, result);
    case ABI_CALL_CLOCK:
        *result = world_clock_ns(world);
        return true;
    case ABI_CALL_WALL_CLOCK:
        *result = world_wall_clock_ns(world);
        return true;
    case ABI_CALL_ENTROPY:
        return call_entropy(world, arguments, result);
    case ABI_CALL_COMMIT:
        *result = call_commit(world, arguments[0]);
        return true;
    case ABI_CALL_BACKLOG:
        *result = call_backlog(world);
        return true;
    case ABI_CALL_DELTA_KIB:
        *result = world->delta_bytes_sum / 1024;
        return true;
    case ABI_CALL_STATUS:
        return call_status(world, arguments, result);
    case ABI_CALL_CLUSTER:
        *result = world_cluster_call(world, arguments[0]);
        return true;
    case ABI_CALL_MOMENT:
        return call_moment(world, arguments, result);
    case ABI_CALL_MOVE:
        *result = (uint64_t)world->ops.move(world->ops.context, arguments[0]);
        return true;
    case ABI_CALL_EXIT:
        call_exit(world, arguments);
        return false;
    case ABI_CALL_DISCARD:
        return call_discard(world, arguments, result);
    case ABI_CALL_CODE:
        return world_code_read(world, arguments, result);
    case ABI_CALL_RENEW:
        return machine_cores_stop(world->machine) && world_code_exchange(world, arguments, result);
    case ABI_CALL_UNDO:
        return world_undo(world, arguments, result);
    case ABI_CALL_REPORT:
        return world_report(world, arguments, result);
    case ABI_CALL_CRASH_POINT:
        *result = call_crash_point(world, arguments);
        return true;
    case ABI_CALL_CRASH_EVENT:
        return call_crash_event(world, arguments, result);
    case ABI_CALL_OUTAGE_LIMIT:
    case ABI_CALL_OUTAGE_EVENT:
        return call_outage(world, number, arguments, result);
    case ABI_CALL_FETCH:
        *result = world_paging_call_fetch(world, arguments);
        return true;
    case ABI_CALL_PAGING:
        *result = world_paging_call_ask(world, arguments[0]);
        return true;
    default:
        *result = failure(ABI_ENOSYS);
        return true;
    }
}

/* -- faults -- */

void world_faulted(struct world *world, const char *reason)
{
    world_stop(world, WORLD_STOP_FAULT, reason);
}

static void stop_at(struct world *world, const char *what, uint64_t address)
{
    char reason[WORLD_REASON_BYTES];
    snprintf(reason, sizeof reason, "it %s at 0x%llx, where its memory does not allow that", what, (unsigned long long)address);
    world_stop(world, WORLD_STOP_ACCESS, reason);
}

bool world_allows(const struct world *world, uint64_t address, bool write, bool execute)
{
    const uint64_t place = abi_place_of(address);
    if (place >= world->record.memory_bytes) {
        return false;
    }
    enum page_rights rights = world_rules_page_rights(&world->record, (uint32_t)(place / ABI_PAGE_BYTES));
    return execute ? rights == PAGE_EXECUTE : write ? rights == PAGE_WRITE : rights != PAGE_NONE;
}

void world_page_fault(struct world *world, uint64_t address, bool write, bool execute)
{
    if (!world_allows(world, address, write, execute)) {
        stop_at(world, execute ? "jumped" : write ? "wrote" : "read", address);
        return;
    }
    (void)world_touch(world, (uint32_t)(abi_place_of(address) / ABI_PAGE_BYTES), write, false);
}

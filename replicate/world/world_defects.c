/* What a world may ask for after a defect of its own code (include/abi/defects.h). */
#include <string.h>

#include "include/abi/defects.h"
#include "include/check.h"
#include "include/machine_log.h"
#include "replicate/world/world_internal.h"

#define MINUTE_NS 60000000000ull
#define STALL_LOGGED_NS 100000000ull
#define STALL_LOG_PAUSE_NS 1000000000ull

enum { UNDO_OFFSET = ABI_UNDO_ADDRESS - ABI_INFO_ADDRESS };

static_assert(sizeof(struct abi_info) <= UNDO_OFFSET, "the note follows the facts");

/* Of a fixed page. */
static void read_world(const struct world *world, uint64_t address, void *data, size_t bytes)
{
    enum status status = image_read(world->image, address - ABI_WORLD_BASE, data, bytes);
    CHECK(status == STATUS_OK);
}

static bool may_undo(const struct world *world)
{
    const struct world_record *frozen =
        world->flight_count > 0 ? &world_newest_flight(world)->record : &world->committed_record;
    return frozen->life == WORLD_LIFE_RUNNING && image_write_room(world->image) > 0 &&
           (world->undo_epoch != world->epoch || world->undo_repeats < ABI_UNDO_REPEATS_MAX);
}

/* The gate has taken exactly what the last freeze had produced, so it needs no change. */
static void return_to_freeze(struct world *world)
{
    struct abi_receive_info receive;
    world_cores_drop(world);
    world_finish_capture(world); /* or image_undo_open would discard part of a closed epoch */
    image_undo_open(world->image);
    memcpy(world->registers, world->record.registers, sizeof world->registers);
    read_world(world, ABI_RECEIVE_INFO_ADDRESS, &receive, sizeof receive);
    world->receive_produced = receive.produced;
    epoch_size_begin(world);
    world->dirty_since_ns = 0;
    world->wake = true;
    if (world->machine->pages_replaced != NULL) {
        world->machine->pages_replaced(world->machine->context);
    }
}

bool world_undo(struct world *world, const uint64_t arguments[4], uint64_t *result)
{
    /* The ABI page is the kernel's. What it has written there in the open epoch still holds: a
     * resume, released frames, more memory. */
    uint8_t page[ABI_PAGE_BYTES];
    struct abi_undo undo = {0};
    if (!may_undo(world)) {
        *result = (uint64_t)-ABI_EAGAIN;
        return true;
    }
    if (!machine_cores_stop(world->machine)) {
        world->cores.owes_undo = true;
        memmove(world->cores.undo_arguments, arguments, sizeof world->cores.undo_arguments);
        return false;
    }
    read_world(world, ABI_INFO_ADDRESS, page, sizeof page);
    read_world(world, ABI_UNDO_ADDRESS, &undo.count, sizeof undo.count);
    if (!world_read(world, arguments[0], undo.note, (size_t)arguments[1])) {
        return false;
    }
    undo.count++;
    world->resumed++;
    const uint32_t kind = ABI_RESUME_TAKEOVER;
    memcpy(page + UNDO_OFFSET, &undo, sizeof undo);
    memcpy(page + offsetof(struct abi_info, resumed), &world->resumed, sizeof world->resumed);
    memcpy(page + offsetof(struct abi_info, resume_kind), &kind, sizeof kind);

    return_to_freeze(world);
    enum status status = world_write(world, ABI_INFO_ADDRESS, page, sizeof page);
    CHECK(status == STATUS_OK); /* nothing else is dirty: there is room */
    world->undo_repeats = world->undo_epoch == world->epoch ? world->undo_repeats + 1 : 1;
    world->undo_epoch = world->epoch;
    world->undone_epochs++;
    return false;
}

static void log_report(const struct world *world, const char *text)
{
    if (world->ops.report != NULL) {
        world->ops.report(world->ops.context, text);
    }
}

static uint64_t report(struct world *world, char *text, size_t bytes)
{
    const uint64_t now_ns = world_machine_ns(world);
    if (world->reports == 0 || now_ns - world->reports_since_ns >= MINUTE_NS) {
        world->reports_since_ns = now_ns;
        world->reports = 0;
    }
    if (world->reports > ABI_REPORTS_PER_MINUTE) {
        return (uint64_t)-ABI_EAGAIN;
    }
    if (world->reports++ == ABI_REPORTS_PER_MINUTE) {
        log_report(world, "more defects occur; they are not logged for the rest of this minute");
        return (uint64_t)-ABI_EAGAIN;
    }
    for (size_t at = 0; at < bytes; at++) {
        if (text[at] < ' ' || text[at] > '~') {
            text[at] = '?';
        }
    }
    log_report(world, text);
    return 0;
}

bool world_report(struct world *world, const uint64_t arguments[4], uint64_t *result)
{
    char text[ABI_REPORT_BYTES_MAX + 1] = {0};
    if (!world_read(world, arguments[0], text, (size_t)arguments[1])) {
        return false;
    }
    *result = report(world, text, (size_t)arguments[1]);
    return true;
}

static void log_stall(struct world *world)
{
    const uint64_t now_ns = world_machine_ns(world);
    if (world->is_dry_run || now_ns - world->stall_logged_ns < STALL_LOG_PAUSE_NS) {
        return;
    }
    world->stall_logged_ns = now_ns;
    machine_log(world->machine, LOG_INFO, "no program ran for %llu ms: the world computed at %llx",
                (unsigned long long)(world->stalled_ns / 1000000),
                (unsigned long long)world->stalled_at);
}

void world_stalls(struct world *world, uint64_t for_ns, uint64_t address)
{
    if (for_ns == 0 && world->stalled_ns >= STALL_LOGGED_NS) {
        log_stall(world);
    }
    if (world->stalled_ns < STALL_LOGGED_NS / 2) { /* then it is likely in the midst of it */
        world->stalled_at = address;
    }
    world->stalled_ns = for_ns;
}

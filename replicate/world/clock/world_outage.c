#include "replicate/world/clock/world_outage.h"

#include "include/abi/defects.h"
#include "include/check.h"
#include "replicate/world/world_internal.h"

#define NS_PER_MS 1000000ull
#define CLOCK_ERROR_NS (CLOCK_STEP_MS * NS_PER_MS)

static_assert(ABI_UNDO_ADDRESS + sizeof(struct abi_undo) <= ABI_OUTAGES_ADDRESS, "no overlap");

static uint64_t later(uint64_t one_ns, uint64_t other_ns)
{
    return one_ns > other_ns ? one_ns : other_ns;
}

static uint64_t minus(uint64_t one_ns, uint64_t other_ns)
{
    return one_ns > other_ns ? one_ns - other_ns : 0;
}

static void read_fixed(const struct world *world, uint64_t address, void *data, size_t bytes)
{
    const enum status status = image_read(world->image, address - ABI_WORLD_BASE, data, bytes);
    CHECK(status == STATUS_OK); /* every world has that page */
}

/* A time in the future is from before the wall clock was stepped back. */
static uint64_t unless_future(const struct world *world, uint64_t time_ns)
{
    return time_ns <= world_wall_clock_ns(world) + CLOCK_ERROR_NS ? time_ns : 0;
}

static void count_outage(struct world *world, uint64_t length_ms, uint64_t now_ns)
{
    struct abi_outages *page = &world->outage.page;
    const uint64_t before_ms = world_outage_is_pending(world) ? page->length_ms : 0;
    const uint64_t longer_ms = later(before_ms, length_ms);
    page->length_ms = longer_ms >= ABI_OUTAGE_UNKNOWN ? longer_ms : before_ms + length_ms;
    page->count++;
    page->available_ns = now_ns;
    world->outage.is_exceeded = false;
    world->outage.is_unwritten = world->wake = true;
    world_outage_store(world);
}

bool world_outage_is_limited(const struct world *world)
{
    return world->outage.page.limit_ms != 0;
}

bool world_outage_is_pending(const struct world *world)
{
    uint32_t handled = 0;
    if (world->outage.page.count != 0) {
        read_fixed(world, ABI_OUTAGES_HANDLED_ADDRESS, &handled, sizeof handled);
    }
    return handled != world->outage.page.count;
}

uint64_t world_outage_shared_ns(const struct world *world)
{
    return world->outage.shared_ns;
}

void world_outage_merge(struct world *world, uint64_t shared_ns)
{
    if (!world->hosting) {
        world->outage.shared_ns =
            later(unless_future(world, world->outage.shared_ns), unless_future(world, shared_ns));
    }
}

void world_outage_check_clocks(struct world *world, uint64_t latest_ns)
{
    struct abi_outages *page = &world->outage.page;
    if (!world_outage_is_limited(world) || world->outage.shared_ns != 0) {
        return;
    }
    const uint64_t now_ns = world_wall_clock_ns(world);
    if (latest_ns < CLOCK_REAL_NS_MIN || latest_ns + CLOCK_ERROR_NS < now_ns) {
        count_outage(world, ABI_OUTAGE_UNKNOWN, now_ns);
    } else {
        page->available_ns = minus(page->available_ns, minus(latest_ns, now_ns));
    }
}

void world_outage_resume(struct world *world, bool is_restored)
{
    struct world_outage *outage = &world->outage;
    world_outage_leave(world);
    read_fixed(world, ABI_OUTAGES_ADDRESS, &outage->page, sizeof outage->page);
    outage->resumed_epoch = world->committed;
    if (world->network != NULL && world->network->history == ABI_HISTORY_STILL) {
        outage->page.limit_ms = 0; /* its programs are only read */
    }
    if (!world_outage_is_limited(world)) {
        return;
    }
    outage->page.available_ns =
        later(outage->page.available_ns, unless_future(world, outage->shared_ns));
    world->freeze_asked = true; /* the outage lasts until a commit */
    if (is_restored) {
        count_outage(world, ABI_OUTAGE_RESTORED, world_wall_clock_ns(world));
    }
}

void world_outage_leave(struct world *world)
{
    world->outage = (struct world_outage){.shared_ns = world->outage.shared_ns};
}

static void measure(struct world *world, bool is_current)
{
    struct world_outage *outage = &world->outage;
    struct abi_outages *page = &outage->page;
    const uint64_t now_ns = world_wall_clock_ns(world);
    const uint64_t length_ms = minus(now_ns, page->available_ns) / NS_PER_MS;
    outage->is_exceeded = length_ms > page->limit_ms;
    if (world->record.life != WORLD_LIFE_RUNNING || world->paused ||
        world->awaits != WORLD_AWAITS_NOTHING || world->committed == outage->resumed_epoch) {
        return;
    }
    if (outage->is_exceeded) {
        if (is_current && world->flight_count == 0) {
            count_outage(world, length_ms, now_ns);
        }
    } else if (world->flight_count > 0) {
        const uint64_t frozen_ns =
            now_ns - minus(world_clock_ns(world), world_flight(world, 0)->record.clock_ns);
        page->available_ns = later(page->available_ns, frozen_ns);
    } else if (is_current) {
        page->available_ns = now_ns;
    }
    if (!outage->is_unwritten && world->committed >= outage->written_epoch) {
        outage->shared_ns = page->available_ns;
    }
}

void world_outage_update(struct world *world, bool is_current)
{
    const struct world_outage *outage = &world->outage;
    if (outage->is_unwritten && !world->paused) {
        world_outage_store(world);
    }
    if (world_outage_is_limited(world)) {
        measure(world, is_current);
    }
    gate_set_stamp(world->gate, outage->is_exceeded ? 0 : outage->page.count + 1);
}

void world_outage_store(struct world *world)
{
    struct world_outage *outage = &world->outage;
    if (!world_outage_is_limited(world) && !outage->is_unwritten) {
        return;
    }
    const enum status status =
        world_write(world, ABI_OUTAGES_ADDRESS, &outage->page, sizeof outage->page);
    if (outage->is_unwritten) {
        outage->is_unwritten = status != STATUS_OK;
        outage->written_epoch = world->epoch + 1;
        world->freeze_asked = true;
    }
}

void world_outage_step(struct world *world, uint64_t from_ns, uint64_t to_ns)
{
    struct abi_outages *page = &world->outage.page;
    page->available_ns = minus(to_ns, minus(from_ns, page->available_ns));
}

int64_t world_outage_set_limit(struct world *world, uint64_t limit_ms)
{
    struct world_outage *outage = &world->outage;
    if (limit_ms > ABI_OUTAGE_LIMIT_MS_MAX ||
        (limit_ms != 0 && limit_ms < ABI_OUTAGE_LIMIT_MS_MIN)) {
        return -ABI_EINVAL;
    }
    if (!world_outage_is_limited(world)) {
        outage->page.available_ns = world_wall_clock_ns(world);
    }
    if (limit_ms != outage->page.limit_ms) {
        outage->page.limit_ms = (uint32_t)limit_ms;
        outage->is_unwritten = true;
        world_outage_store(world);
    }
    return 0;
}

/* Dry runs come in series. Each begins at the committed epoch and gets further than the last, as more
 * code is translated. A series ends when the world has done all that it can. */
#include "replicate/world/dry_run.h"

#include "include/abi/backlog.h"
#include "include/abi/cluster.h"
#include "include/check.h"
#include "replicate/world/world_internal.h"

#define NS_PER_MS 1000000ull

bool dry_run_begin(struct world *world)
{
    if (world->hosting || world->record.life != WORLD_LIFE_RUNNING || image_is_torn(world->image) ||
        world->committed == world->dry_runs.epoch ||
        world_machine_ns(world) < world->dry_runs.due_ns || !world_is_settled(world)) {
        return false;
    }
    *world->before_dry_run = *world;
    world->is_dry_run = true;
    world_host(world);
    world->clock.world_ns += DRY_RUN_OUTAGE_MS * NS_PER_MS;
    world->clock.wall_ns += DRY_RUN_OUTAGE_MS * NS_PER_MS;
    return true;
}

bool dry_run_allows(uint64_t number)
{
    switch (number) {
    case ABI_CALL_WAIT:
    case ABI_CALL_CLOCK:
    case ABI_CALL_WALL_CLOCK:
    case ABI_CALL_ENTROPY:
    case ABI_CALL_COMMIT:
    case ABI_CALL_BACKLOG:
    case ABI_CALL_DELTA_KIB:
    case ABI_CALL_STATUS:
    case ABI_CALL_CLUSTER:
    case ABI_CALL_DISCARD:
    case ABI_CALL_FETCH:
    case ABI_CALL_PAGING:
        return true;
    default:
        return false;
    }
}

static void schedule_next(struct world *world, bool was_cut_short, bool has_missed)
{
    struct dry_runs *runs = &world->dry_runs;
    uint64_t pause_ms = DRY_RUN_MS / 2;
    runs->count++;
    if (has_missed && image_fits(world->image) && runs->misses < DRY_RUN_MISSES_MAX) {
        runs->misses++;
    } else if (++runs->in_series == DRY_RUN_SERIES_MAX || !was_cut_short) {
        pause_ms = (uint64_t)runs->in_series * DRY_RUN_MS * DRY_RUN_PACE;
        runs->in_series = runs->misses = 0;
        runs->epoch = world->committed;
    }
    runs->due_ns = world_machine_ns(world) + pause_ms * NS_PER_MS;
}

void dry_run_end(struct world *world)
{
    CHECK(world->is_dry_run);
    CHECK(world->flight_count == 0);
    const bool has_missed = world->awaits == WORLD_AWAITS_PAGE;
    const bool was_cut_short = world_runnable(world) || has_missed;
    image_undo_open(world->image);
    *world = *world->before_dry_run;
    schedule_next(world, was_cut_short, has_missed);
}

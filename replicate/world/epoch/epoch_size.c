#include "replicate/world/epoch/epoch_size.h"

#include "include/abi/backlog.h"
#include "include/check.h"
#include "replicate/world/world_internal.h"

#define NS_PER_MS 1000000ull

/* It grows a little early, so that neither write-ahead nor a received frame makes it due. */
enum { MARGIN_PAGES = 4 * WRITE_AHEAD_PAGES };

static uint32_t allowed_pages(const struct world *world)
{
    uint64_t small_until_ns;
    if (world->record.abi_version < ABI_VERSION_PROGRAMS || world->ops.epoch_pages == NULL) {
        return DIRTY_PAGES_MAX;
    }
    const enum status status = image_read(world->image, ABI_SMALL_EPOCHS_ADDRESS - ABI_WORLD_BASE,
                                          &small_until_ns, sizeof small_until_ns);
    CHECK(status == STATUS_OK); /* a fixed page */
    if (small_until_ns == 0 || small_until_ns > world_clock_ns(world)) {
        return DIRTY_PAGES_MAX;
    }
    const uint32_t pages = world->ops.epoch_pages(world->ops.context);
    return pages < world->epoch_pages_max ? pages : world->epoch_pages_max;
}

/* The world goes on for one more step while a due epoch waits for the pipeline. */
static void set_due(struct world *world, uint32_t pages)
{
    const bool is_small = pages <= HOT_PAGES_SMALL + EPOCH_STEP_PAGES;
    world->size.due_pages = pages;
    image_limit_dirty(world->image, is_small ? DIRTY_PAGES_MAX : pages + EPOCH_STEP_PAGES);
}

void epoch_size_begin(struct world *world)
{
    world->size.is_final = world->is_dry_run;
    set_due(world, image_dirty_pages(world->image) + EPOCH_STEP_PAGES);
}

uint32_t epoch_size_left(const struct world *world)
{
    const uint32_t dirty = image_dirty_pages(world->image);
    return world->size.due_pages > dirty ? world->size.due_pages - dirty : 0;
}

static bool delta_is_small(const struct world *world)
{
    return image_estimate_delta(world->image) <
           (world->flight_count == 0 ? EPOCH_BYTES_ALONE : EPOCH_BYTES_BEHIND);
}

void epoch_size_grow(struct world *world)
{
    struct epoch_size *size = &world->size;
    if (size->is_final || epoch_size_left(world) > MARGIN_PAGES) {
        return;
    }
    const uint32_t most = size->due_pages + 2 * EPOCH_STEP_PAGES;
    size->is_final = most > allowed_pages(world) || !image_has_spare(world->image) ||
                     !delta_is_small(world) || !world_log_takes(world, most);
    if (!size->is_final) {
        set_due(world, size->due_pages + EPOCH_STEP_PAGES);
    }
}

/* Pages that are writable already change without a fault. */
void epoch_size_review(struct world *world, uint64_t now_ns)
{
    struct epoch_size *size = &world->size;
    const bool is_idle = world->record.waiting != 0 && !machine_cores_have_threads(world->machine);
    if (now_ns - size->sampled_ns < EPOCH_SAMPLE_MS * NS_PER_MS || is_idle) {
        return;
    }
    size->sampled_ns = now_ns;
    size->may_grow = allowed_pages(world) > DIRTY_PAGES_MAX;
    if (image_dirty_pages(world->image) > DIRTY_PAGES_MAX &&
        (!size->may_grow || image_estimate_delta(world->image) >= EPOCH_BYTES_ALONE)) {
        size->is_final = true;
        size->due_pages = 0;
    }
}

struct image_hot epoch_size_choose_hot(struct world *world, uint64_t now_ns)
{
    struct epoch_size *size = &world->size;
    const uint64_t length_ms = (now_ns - world->last_freeze_ns) / NS_PER_MS;
    const bool follows_short = size->last_was_short;
    /* A busy server keeps its pages through an epoch that had to wait for the pipeline. */
    const uint64_t short_ms = follows_short && world->heard ? QUIET_DIRTY_AGE_MS : HOT_EPOCH_MS;
    size->last_was_short = length_ms <= short_ms && !size->is_final;
    if (world->record.abi_version < ABI_VERSION_PROGRAMS ||
        world->record.life != WORLD_LIFE_RUNNING || world->paused || world->blocked) {
        return (struct image_hot){0}; /* it is to stand still, or needs the room */
    }
    const uint32_t allowed = allowed_pages(world), for_others = 2 * DIRTY_PAGES_MAX;
    if (follows_short && size->last_was_short && allowed > for_others &&
        image_has_spare(world->image) &&
        world_log_takes(world, image_dirty_pages(world->image) + for_others)) {
        return (struct image_hot){allowed - for_others, HOT_EPOCHS};
    }
    return (struct image_hot){length_ms <= HOT_EPOCH_MS_SMALL ? HOT_PAGES_SMALL : 0,
                              HOT_EPOCHS_SMALL};
}

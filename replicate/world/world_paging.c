/* A miss is a page that somebody waits for; a fetch is a run of pages that is read ahead. Each tick
 * asks the image for both again. Whoever waited then repeats the access, which may miss once more. */
#include "replicate/world/world_paging.h"

#include "include/check.h"
#include "replicate/world/image/image_locks.h"
#include "replicate/world/world_internal.h"

#define NS_PER_S 1000000000ull
#define PAGE_AT(address) ((uint32_t)(((address)-ABI_WORLD_BASE) / ABI_PAGE_BYTES))

enum {
    HEAD_PAGES = PAGE_AT(ABI_CARRIED_ADDRESS + ABI_ACCESS_BYTES),
    RING_PAGES = ABI_FRAME_SLOTS * ABI_FRAME_SLOT_BYTES / ABI_PAGE_BYTES,
    FETCH_READS_MAX = STORE_READS_MAX / 4 * 3, /* the others are for misses */
    FETCH_POOL_SHARE = 32,                     /* one call asks for no more of the pool */
    RATE_PERIOD_S = 6,                         /* rates cover one to two periods */
};
static_assert(HEAD_PAGES + 2 * RING_PAGES == FIXED_PAGES, "the pages that are held");

struct miss {
    uint32_t page;
    enum world_need need;
};

struct fetch {
    uint32_t next, end;
};

struct sample {
    uint64_t at_ns, misses, waited_ns;
};

struct world_paging {
    struct miss misses[WORLD_MISSES_MAX];
    struct fetch fetches[WORLD_FETCHES_MAX];
    uint32_t miss_count, fetch_count;
    uint64_t fetch_due_ns;
    uint64_t unpaced_reads; /* fetches are paced once the image has read so many pages */
    uint32_t sequel;        /* a miss of this page continues a run */
    bool has_work;          /* the last tick left pages that may have come */
    bool reported_throttled;
    bool was_waiting;
    enum status failure;
    uint32_t failed_page;
    uint64_t quota, quota_used; /* world_paging_set_quota */
    uint64_t arrivals, throttles, stalls;
    struct sample now, recent, older;
};

static struct image_facts cache_facts(const struct world *world)
{
    struct image_facts facts;
    image_facts(world->image, &facts);
    return facts;
}

/* -- the start -- */

enum status world_paging_create(struct world *world)
{
    world->paging = world->machine->reserve(world->machine->context, sizeof *world->paging, 64);
    if (world->paging == NULL) {
        return STATUS_NO_MEMORY;
    }
    world->paging->recent.at_ns = world->paging->older.at_ns = world_machine_ns(world);
    return STATUS_OK;
}

void world_paging_restart(struct world *world, const struct image_sums *sums,
                          const struct stale_pages *stale)
{
    CHECK(!world->hosting);
    CHECK(world_is_settled(world));
    world->paging->miss_count = world->paging->fetch_count = 0;
    world->paging->failure = STATUS_OK;
    image_restart(world->image, sums, stale);
}

enum status world_paging_hold_fixed(struct world *world)
{
    static const struct fetch ranges[] = {
        {0, HEAD_PAGES},
        {PAGE_AT(ABI_TRANSMIT_ADDRESS), PAGE_AT(ABI_TRANSMIT_ADDRESS) + RING_PAGES},
        {PAGE_AT(ABI_RECEIVE_ADDRESS), PAGE_AT(ABI_RECEIVE_ADDRESS) + RING_PAGES},
    };
    uint32_t busy = 0;
    for (const struct fetch *range = ranges; range < ranges + sizeof ranges / sizeof *ranges;
         range++) {
        for (uint32_t page = range->next; page < range->end && busy < STORE_READS_MAX; page++) {
            const uint32_t ahead = (range->end - 1 - page) % STORE_READ_BLOCKS;
            const enum status status = image_hold(world->image, page, ahead);
            if (status != STATUS_OK && status != STATUS_BUSY) {
                return status;
            }
            busy += status == STATUS_BUSY;
        }
    }
    return busy > 0 ? STATUS_BUSY : STATUS_OK;
}

/* -- asking -- */

/* Without room the hint is dropped. */
static void add_fetch(struct world_paging *paging, uint32_t first, uint32_t end)
{
    paging->has_work = true;
    for (uint32_t i = 0; i < paging->fetch_count; i++) {
        if (first >= paging->fetches[i].next && first < paging->fetches[i].end) {
            first = paging->fetches[i].end;
        }
    }
    if (first < end && paging->fetch_count < WORLD_FETCHES_MAX) {
        paging->fetches[paging->fetch_count++] = (struct fetch){first, end};
    }
}

/* In a very small pool that would evict the pages that the instruction needs. */
static void read_ahead_of(struct world *world, uint32_t page)
{
    struct world_paging *paging = world->paging;
    const uint32_t end = page + 1 + STORE_READ_BLOCKS;
    if (page == paging->sequel && end <= world->machine->pages_max &&
        cache_facts(world).frames >= POOL_FRAMES_ENOUGH) {
        add_fetch(paging, page + 1, end);
        paging->sequel = end;
    } else if (paging->sequel - page > STORE_READ_BLOCKS) {
        paging->sequel = page + 1;
    }
}

/* A world that fits is read whole anyway, and a miss costs far more than a page of a run. */
static void read_around(struct world *world, uint32_t page)
{
    const uint32_t first = page - page % READ_AROUND_PAGES, end = first + READ_AROUND_PAGES;
    if (end <= world->machine->pages_max && image_fits(world->image)) {
        add_fetch(world->paging, first, end);
        world->paging->unpaced_reads = cache_facts(world).reads + READ_AROUND_PAGES;
    }
}

static bool reads_around(const struct world *world)
{
    return cache_facts(world).reads < world->paging->unpaced_reads;
}

/* Without room it is repeated when another one ends. */
static void add_miss(struct world *world, enum world_need need)
{
    struct world_paging *paging = world->paging;
    const uint32_t page = image_missed(world->image);
    for (uint32_t i = 0; i < paging->miss_count; i++) {
        if (paging->misses[i].page == page) {
            return;
        }
    }
    if (paging->miss_count == WORLD_MISSES_MAX) {
        return;
    }
    paging->misses[paging->miss_count++] = (struct miss){page, need};
    paging->now.misses++;
    if (need != WORLD_NEEDS_SUMS) {
        read_around(world, page);
        read_ahead_of(world, page);
    }
}

void world_paging_fail(struct world *world, enum status status)
{
    if (!world->is_dry_run) {
        world->paging->failure = status;
        world->paging->failed_page = image_missed(world->image);
    }
}

void world_wait_for(struct world *world, enum status status, enum world_need need)
{
    if (status == STATUS_FULL || status == STATUS_NO_MEMORY) {
        world->awaits = status == STATUS_NO_MEMORY ? WORLD_AWAITS_FRAMES : WORLD_AWAITS_NOTHING;
        if (status == STATUS_FULL || image_dirty_pages(world->image) > 0) {
            world_wait_for_room(world); /* only pages of a closed epoch can be saved */
        }
        return;
    }
    world->awaits = WORLD_AWAITS_PAGE;
    world->paging->stalls += !world->is_dry_run;
    if (status == STATUS_BUSY) {
        add_miss(world, need);
    } else {
        world_paging_fail(world, status);
    }
}

bool world_read(struct world *world, uint64_t address, void *data, size_t bytes)
{
    enum status status = STATUS_OK;
    CHECK(bytes <= ABI_PAGE_BYTES);
    if (bytes > 0) {
        status = image_touch_read(world->image, PAGE_AT(address));
    }
    if (bytes > 0 && status == STATUS_OK) {
        status = image_touch_read(world->image, PAGE_AT(address + bytes - 1));
    }
    if (status == STATUS_OK) {
        status = image_read(world->image, address - ABI_WORLD_BASE, data, bytes);
    }
    if (status != STATUS_OK) {
        world_wait_for(world, status, WORLD_NEEDS_CONTENT);
    }
    return status == STATUS_OK;
}

/* -- what the world does -- */

struct abi_paging world_paging_wishes(const struct world *world)
{
    struct abi_paging wishes = {0};
    if (world->record.abi_version >= ABI_VERSION_PROGRAMS) {
        const enum status status =
            image_read(world->image, ABI_PAGING_ADDRESS - ABI_WORLD_BASE, &wishes, sizeof wishes);
        CHECK(status == STATUS_OK); /* a fixed page */
    }
    return wishes;
}

struct abi_locks world_paging_locks(const struct world *world)
{
    struct abi_locks locks;
    const uint64_t offset = ABI_LOCKS_ADDRESS - ABI_WORLD_BASE;
    const bool has_table = world->record.abi_version >= ABI_VERSION_PROGRAMS &&
                           image_read(world->image, offset, &locks, sizeof locks) == STATUS_OK;
    return has_table ? locks : (struct abi_locks){0};
}

bool world_awaits_page(const struct world *world)
{
    return world->awaits == WORLD_AWAITS_PAGE;
}

bool world_takes_miss(const struct world *world, bool of_program, uint64_t rip)
{
    const struct abi_paging wishes = world_paging_wishes(world);
    return !world->is_dry_run && wishes.probe_first < wishes.probe_end &&
           (of_program || (rip >= wishes.probe_first && rip < wishes.probe_end));
}

void world_paging_set_quota(struct world *world, uint64_t pages)
{
    struct world_paging *paging = world->paging;
    paging->quota_used = pages >= paging->quota ? paging->quota_used : 0;
    paging->quota = pages;
}

static bool throttles(const struct world *world)
{
    const struct world_paging *paging = world->paging;
    return image_pressure(world->image) == IMAGE_THROTTLED ||
           (paging->quota != 0 && paging->quota_used >= paging->quota);
}

static bool report_throttled(struct world *world)
{
    const bool is_throttled = throttles(world);
    world->paging->reported_throttled |= is_throttled;
    world->paging->throttles += is_throttled;
    return is_throttled;
}

static enum world_touch refuse_touch(struct world *world, enum status status, bool may_tell)
{
    if (may_tell && status == STATUS_BUSY) {
        add_miss(world, WORLD_NEEDS_CONTENT);
        return WORLD_TOUCH_MISS;
    }
    if (may_tell && status == STATUS_CORRUPT) {
        return WORLD_TOUCH_LOST;
    }
    if (status == STATUS_NO_MEMORY && image_room(world->image) > 0) {
        /* The machine has fewer frames than it said, which no checkpoint changes. */
        world_stop(world, WORLD_STOP_NO_MEMORY, "the node has no memory left for the world");
    } else {
        const bool is_own = world_takes_miss(world, true, 0);
        world_wait_for(world, status, is_own ? WORLD_NEEDS_OWN : WORLD_NEEDS_CONTENT);
    }
    return WORLD_TOUCH_WAITS;
}

/* Was the page zeros when the open epoch began, and has been written to since? */
static bool is_newly_filled(const struct image *image, uint32_t page)
{
    return image_is_dirty(image, page) && image_page_hash(image, page) == 0;
}

static bool is_known_zero(struct image *image, uint32_t page)
{
    bool is_zero = false;
    return image_knows(image, page) && image_is_zero(image, page, &is_zero) == STATUS_OK && is_zero;
}

/* A guess must not take room that a real write may need, nor pass a limit on writers. */
static bool may_write_ahead(const struct world *world)
{
    const struct image *image = world->image;
    return world->record.abi_version >= ABI_VERSION_PROGRAMS && world->paging->quota == 0 &&
           epoch_size_left(world) >= WRITE_AHEAD_PAGES && image_fits(image) &&
           image_room(image) >= DIRTY_PAGES_MAX && image_pressure(image) < IMAGE_URGENT;
}

/* A writer that has filled a run of zero pages before `page` gets as many after it without a fault.
 * They are DIRTY like any other page; one that stays zeros enters no delta. Reads nothing. */
static void write_ahead(struct world *world, uint32_t page)
{
    struct image *image = world->image;
    if (page < FIXED_PAGES + WRITE_AHEAD_PAGES || !is_newly_filled(image, page) ||
        !is_newly_filled(image, page - 1) || !may_write_ahead(world) ||
        is_known_zero(image, page - 1)) {
        return;
    }
    for (uint32_t i = 1; i <= WRITE_AHEAD_PAGES && is_newly_filled(image, page - i); i++) {
        const uint64_t place = (page + i) * ABI_PAGE_BYTES;
        if (!world_allows(world, abi_address_of(place), true, false) ||
            image_is_dirty(image, page + i) || !is_known_zero(image, page + i) ||
            image_touch_write(image, page + i) != STATUS_OK) {
            return;
        }
        world->pages_written_ahead++;
    }
}

bool world_can_grant(const struct world *world, uint32_t page, bool write)
{
    const struct image *image = world->image;
    return image_can_grant(image, page, write) &&
           (!write ||
            (world_has_room(world) && !(image_is_first_write(image, page) && throttles(world))));
}

enum world_touch world_touch(struct world *world, uint32_t page, bool write, bool may_tell)
{
    struct image *image = world->image;
    if (write && may_tell && image_is_first_write(image, page) && report_throttled(world)) {
        return WORLD_TOUCH_MISS;
    }
    if (write) {
        epoch_size_grow(world);
    }
    if (write && !world_has_room(world)) {
        world_wait_for_room(world);
        return WORLD_TOUCH_WAITS;
    }
    const bool uses_quota = write && world->paging->quota != 0 && image_is_first_write(image, page);
    const enum status status =
        write ? image_touch_write(image, page) : image_touch_read(image, page);
    if (status != STATUS_OK) {
        return refuse_touch(world, status, may_tell);
    }
    if (write) {
        world->write_faults++;
        world->paging->quota_used += uses_quota;
        world_mark_dirty(world);
        write_ahead(world, page);
    }
    return WORLD_TOUCH_READY;
}

static bool needs_read(struct world *world, uint32_t page)
{
    uint8_t byte;
    bool is_zero = false;
    return image_read(world->image, page * ABI_PAGE_BYTES, &byte, 1) != STATUS_OK &&
           (image_is_zero(world->image, page, &is_zero) != STATUS_OK || !is_zero);
}

uint64_t world_paging_call_fetch(struct world *world, const uint64_t arguments[4])
{
    const uint32_t first = (uint32_t)(abi_place_of(arguments[0]) / ABI_PAGE_BYTES);
    const uint32_t end = first + (uint32_t)(arguments[1] / ABI_PAGE_BYTES);
    uint32_t page = first;
    while (page < end && !needs_read(world, page)) {
        page++;
    }
    if (page < end) {
        const uint32_t most = page + cache_facts(world).frames / FETCH_POOL_SHARE;
        add_fetch(world->paging, page, end < most ? end : most);
    }
    return (page - first) * ABI_PAGE_BYTES;
}

uint64_t world_paging_call_ask(struct world *world, uint64_t what)
{
    switch (what) {
    case ABI_PAGING_ARRIVALS:
        return world->paging->arrivals;
    case ABI_PAGING_FRAMES:
        return cache_facts(world).frames;
    case ABI_PAGING_RESIDENT:
        return cache_facts(world).resident;
    case ABI_PAGING_PROGRAM_MIB:
        return boot_config_program_mib(world->boot);
    case ABI_PAGING_THROTTLED:
        return report_throttled(world);
    case ABI_PAGING_LOCKS_MAX:
        return image_locks_max(world->image);
    case ABI_PAGING_WHOLE:
        return image_is_complete(world->image) && image_fits(world->image) &&
               world->paging->quota == 0 && image_pressure(world->image) < IMAGE_URGENT;
    default:
        CHECK(what == ABI_PAGING_MISSES); /* world_rules_check_call */
        return world->paging->now.misses;
    }
}

/* -- the loop -- */

static void note_arrival(struct world *world)
{
    world->paging->arrivals++;
    world->wake |= world->hosting && world_takes_miss(world, true, 0);
}

/* A lost page is detected by the repeated access, which alone knows whether it can be reported. */
static bool miss_has_ended(struct world *world, const struct miss *miss)
{
    bool is_zero;
    const enum status status = miss->need == WORLD_NEEDS_SUMS
                                   ? image_is_zero(world->image, miss->page, &is_zero)
                                   : image_fetch(world->image, miss->page);
    if (status == STATUS_IO_ERROR) {
        world_paging_fail(world, status);
    } else if (status == STATUS_OK && miss->need == WORLD_NEEDS_OWN) {
        image_favour(world->image, miss->page, true);
    }
    return status != STATUS_BUSY;
}

static void poll_misses(struct world *world)
{
    struct world_paging *paging = world->paging;
    uint32_t left = 0;
    for (uint32_t i = 0; i < paging->miss_count; i++) {
        if (!miss_has_ended(world, &paging->misses[i])) {
            paging->misses[left++] = paging->misses[i];
        }
    }
    if (left != paging->miss_count) {
        paging->miss_count = left;
        world_paging_retry(world);
        note_arrival(world);
    }
}

/* A page that cannot be read is left to a miss. */
static void poll_fetches(struct world *world)
{
    struct world_paging *paging = world->paging;
    const uint32_t step = reads_around(world) ? READ_AROUND_PAGES : READ_AHEAD_STEP_PAGES;
    const uint64_t reads_max = cache_facts(world).reads + step;
    uint32_t busy = 0, left = 0;
    bool has_moved = false;
    paging->has_work = false;
    for (uint32_t i = 0; i < paging->fetch_count; i++) {
        struct fetch fetch = paging->fetches[i];
        for (uint32_t page = fetch.next;
             page < fetch.end && busy < FETCH_READS_MAX && !paging->has_work; page++) {
            if (image_prefetch(world->image, page, fetch.end - 1 - page) == STATUS_BUSY) {
                busy++;
            } else if (page == fetch.next) {
                fetch.next++;
                has_moved = true;
            }
            paging->has_work = cache_facts(world).reads >= reads_max;
        }
        if (fetch.next < fetch.end) {
            paging->fetches[left++] = fetch;
        }
    }
    paging->fetch_count = left;
    if (has_moved) {
        note_arrival(world);
    }
}

/* A request, and the epoch with its reply, come first. */
static bool may_read_ahead(const struct world *world, uint64_t at_ns)
{
    if (world->flight_count > 0 && world_newest_flight(world)->state == FLIGHT_CAPTURING) {
        return false;
    }
    return !world_runnable(world) || reads_around(world) ||
           (at_ns >= world->paging->fetch_due_ns && !world->heard);
}

static bool is_waiting(const struct world *world)
{
    return world->hosting && (world->awaits != WORLD_AWAITS_NOTHING ||
                              (world->paging->miss_count > 0 && world->record.waiting != 0));
}

static void keep_time(struct world *world, uint64_t at_ns)
{
    struct world_paging *paging = world->paging;
    paging->now.waited_ns += paging->was_waiting ? at_ns - paging->now.at_ns : 0;
    paging->now.at_ns = at_ns;
    paging->was_waiting = is_waiting(world);
    if (at_ns - paging->recent.at_ns >= RATE_PERIOD_S * NS_PER_S) {
        paging->older = paging->recent;
        paging->recent = paging->now;
    }
}

static void look_for_frames(struct world *world)
{
    if (image_room(world->image) >= ACCESS_PAGES_MAX ||
        (!world->blocked && world->flight_count == 0 &&
         image_pressure(world->image) == IMAGE_CALM)) {
        world->awaits = WORLD_AWAITS_NOTHING;
    }
}

void world_paging_tick(struct world *world, uint64_t at_ns)
{
    struct world_paging *paging = world->paging;
    poll_misses(world);
    if (paging->fetch_count > 0 && may_read_ahead(world, at_ns)) {
        poll_fetches(world);
        paging->fetch_due_ns =
            at_ns + READ_AHEAD_PACE * replicate_step_ns(at_ns, world_machine_ns(world));
    } else {
        paging->has_work = true;
    }
    if (paging->reported_throttled && !throttles(world)) {
        paging->reported_throttled = false;
        note_arrival(world);
    }
    if (world->awaits == WORLD_AWAITS_FRAMES) {
        look_for_frames(world);
    }
    keep_time(world, at_ns);
}

uint64_t world_paging_deadline_ns(const struct world *world)
{
    const struct world_paging *paging = world->paging;
    if (paging->failure != STATUS_OK) {
        return 0;
    }
    if (paging->has_work && paging->fetch_count > 0 && !world_runnable(world)) {
        return 0;
    }
    const bool polls = paging->miss_count + paging->fetch_count > 0 || paging->reported_throttled ||
                       world->awaits == WORLD_AWAITS_FRAMES;
    return polls ? world_machine_ns(world) + PAGE_SOURCE_RETRY_NS : UINT64_MAX;
}

enum status world_paging_failure(struct world *world, uint32_t *page)
{
    const enum status failure = world->paging->failure;
    *page = world->paging->failed_page;
    world->paging->failure = STATUS_OK;
    return failure;
}

void world_paging_retry(struct world *world)
{
    world->awaits = world->awaits == WORLD_AWAITS_PAGE ? WORLD_AWAITS_NOTHING : world->awaits;
}

void world_paging_facts(const struct world *world, struct world_paging_facts *out)
{
    const struct sample *now = &world->paging->now, *then = &world->paging->older;
    const uint64_t span_ns = world_machine_ns(world) - then->at_ns + 1;
    *out = (struct world_paging_facts){
        .misses = now->misses,
        .stalls = world->paging->stalls,
        .throttles = world->paging->throttles,
        .waited_ns = now->waited_ns,
        .misses_per_s = (uint32_t)((now->misses - then->misses) * NS_PER_S / span_ns),
        .waiting_percent = (uint32_t)((now->waited_ns - then->waited_ns) * 100 / span_ns),
    };
}

/* Zone 0 has the frames of the world's first 4 GiB. Its counts stand before them, or behind them in
 * a world that has grown. Each further GiB is a zone that begins with its counts. These begin as
 * zeros, so memory that was never used costs nothing.
 *
 * File content takes zone 0 last, and all else takes it first. A *linear* address is ABI_WORLD_BASE
 * plus a place, also for the far window. */
#include "objects/linux/memory/frames.h"

#include <string.h>

#include "include/abi/paging.h"
#include "objects/core/console.h"
#include "objects/linux/memory/budget.h"
#include "objects/linux/memory/compaction.h"
#include "objects/linux/memory/frame_locks.h"
#include "objects/linux/memory/limits.h"
#include "objects/linux/memory/sweep.h"
#include "objects/linux/memory/zone.h"
#include "objects/linux/process/shortage.h"

#define FIRST_ZONE_END (ABI_WORLD_BASE + ABI_WORLD_BYTES_MAX_UNPAGED)
#define ZONE_BYTES (1ull << 30)
#define ZONE_OF(linear) ((linear) / ZONE_BYTES - FIRST_ZONE_END / ZONE_BYTES + 1)
#define ZONES_NEAR ZONE_OF(ABI_WORLD_BASE + ABI_NEAR_BYTES)
#define ZONES_MAX 1024u
/* One page has `lowest_free` and the groups' counts; the users' counts follow. */
#define ZONE_HEAD_BYTES (PAGE_BYTES + ZONE_BYTES / PAGE_BYTES * sizeof(uint32_t))

static_assert((ABI_WORLD_BASE + ABI_NEAR_BYTES) % ZONE_BYTES == 0, "no zone spans both windows");
static_assert(ZONE_OF(ABI_WORLD_BASE + ABI_WORLD_BYTES_MAX) < ZONES_MAX, "each zone has its bits");
static_assert(ABI_WORLD_BASE % FRAMES_SECTION_BYTES == 0, "no section spans two zones");

/* No STATE_VARIABLE: a live update takes frames before those exist. First, of zone 0: */
static uint32_t *frame_users;
static uint16_t *group_used;
static uint64_t first_frame, frame_count, lowest_free;

static uint64_t free_count;
static uint64_t last_zone, further_end, further_count; /* linear; frames. Zeros: only zone 0 */
/* A bit for each zone in which a search has failed since its last release. */
static uint64_t lacks_frame[ZONES_MAX / 64], lacks_group[ZONES_MAX / 64];

/* --- Zones ------------------------------------------------------------------------------------ */

static uint64_t less(uint64_t one, uint64_t other)
{
    return one < other ? one : other;
}

static struct zone further_zone(uint64_t index)
{
    CHECK(index <= last_zone);
    const uint64_t behind = (index + FIRST_ZONE_END / ZONE_BYTES) * ZONE_BYTES;
    const uint64_t linear = index == 1 ? FIRST_ZONE_END : behind - ZONE_BYTES;
    const uint64_t head = abi_address_of(linear - ABI_WORLD_BASE);
    const uint64_t bytes = less(behind, further_end) - linear;
    return (struct zone){.first = head + ZONE_HEAD_BYTES,
                         .count = (bytes - less(bytes, ZONE_HEAD_BYTES)) / PAGE_BYTES,
                         .users = (uint32_t *)(head + PAGE_BYTES),
                         .group_used = (uint16_t *)(head + sizeof(uint64_t)),
                         .lowest_free = (uint64_t *)head};
}

static inline struct zone zone_at(uint64_t index)
{
    if (index > 0)
        return further_zone(index);
    return (struct zone){first_frame, frame_count, frame_users, group_used, &lowest_free};
}

static inline uint64_t index_of(uint64_t frame)
{
    return frame < FIRST_ZONE_END ? 0 : ZONE_OF(ABI_WORLD_BASE + abi_place_of(frame));
}

static inline uint64_t number_in(const struct zone *zone, uint64_t frame)
{
    CHECK(frame - zone->first < zone->count * PAGE_BYTES);
    return (frame - zone->first) / PAGE_BYTES;
}

static inline uint32_t *users_of(uint64_t frame)
{
    const struct zone zone = zone_at(index_of(frame));
    return &zone.users[number_in(&zone, frame)];
}

/* Writes only what changes: each page that an epoch writes to costs a fault. */
static void set_bit(uint64_t *bits, uint64_t index, bool value)
{
    if ((bits[index / 64] >> index % 64 & 1) != value)
        bits[index / 64] ^= 1ull << index % 64;
}

/* The first zone from `index` on whose bit is clear. It may be behind the last one. */
static uint64_t next_zone(const uint64_t *bits, uint64_t index)
{
    while (~bits[index / 64] >> index % 64 == 0)
        index = (index / 64 + 1) * 64;
    return index + (uint64_t)__builtin_ctzll(~bits[index / 64] >> index % 64);
}

/* --- Shares ----------------------------------------------------------------------------------- */

/* The first frame of root's reserve, which begins with a group. A tiny world has less. */
static uint64_t reserve_first(void)
{
    uint64_t count = frame_count / FRAMES_RESERVED_SHARE;
    count = count < FRAMES_RESERVED_MIN ? FRAMES_RESERVED_MIN : less(count, FRAMES_RESERVED_MAX);
    uint64_t first = frame_count - count;
    if (count > frame_count - shortage_share(frame_count))
        first = shortage_share(frame_count);
    return first / ZONE_GROUP * ZONE_GROUP;
}

static uint64_t reserve_free(void)
{
    uint64_t first = reserve_first(), count = frame_count - first;
    for (uint64_t group = first / ZONE_GROUP; group * ZONE_GROUP < frame_count; group++)
        count -= group_used[group];
    return count;
}

/* Without root's reserve. */
static struct zone common_zone(uint64_t index)
{
    struct zone zone = zone_at(index);
    zone.count = index == 0 ? reserve_first() : zone.count;
    return zone;
}

static uint64_t share_of_all(uint64_t share)
{
    return less(frame_count + further_count, FRAMES_SHARED_MAX) / share;
}

static uint64_t left_of(uint64_t most, uint64_t used)
{
    return most - less(most, used);
}

static uint64_t kept_from_disk(void)
{
    const uint64_t promised = budget_has_promise() ? budget_program_allowance(0) : 0;
    return promised + share_of_all(FRAMES_KEPT_SHARE);
}

uint64_t frames_available(void)
{
    return left_of(free_count - reserve_free(), kept_from_disk());
}

/* How many the heap, stacks and shared memory can have, without root's reserve. */
static uint64_t room(void)
{
    const uint64_t free = free_count - reserve_free();
    const uint64_t promised = budget_has_promise() ? budget_program_allowance(0) : UINT64_MAX;
    return left_of(free, promised <= free ? promised : share_of_all(FRAMES_KEPT_SHARE));
}

/* Root's files leave a quarter of the reserve to its programs. */
static uint64_t room_in_reserve(void)
{
    return shortage_is_exempt() ? left_of(reserve_free(), (frame_count - reserve_first()) / 4) : 0;
}

uint64_t frames_available_to_caller(bool for_disk)
{
    return (for_disk ? frames_available() : room()) + room_in_reserve();
}

bool frames_are_promised(void)
{
    return budget_has_promise() && frames_available() == 0;
}

bool frames_have_room_percent(unsigned percent)
{
    const uint64_t reserved = kept_from_disk() + frame_count - reserve_first();
    return reserved + (frame_count + further_count) * percent / 100 <= free_count;
}

bool frames_are_exhausted(void)
{
    return room() < share_of_all(FRAMES_RELIEF_SHARE);
}

/* With free frames the heap can grow again, too. */
static void note_relief(void)
{
    const uint32_t both = 1u << SHORTAGE_MEMORY | 1u << SHORTAGE_HEAP;
    if ((shortages_now() & both) == 0 || frames_are_exhausted())
        return;
    if (frames_available() >= share_of_all(FRAMES_RELIEF_SHARE))
        shortage_set(SHORTAGE_MEMORY, false);
    shortage_set(SHORTAGE_HEAP, false);
}

/* --- Initialization and growth ---------------------------------------------------------------- */

static void grow_further_zones(uint64_t end)
{
    memset(lacks_frame, 0, sizeof lacks_frame);
    memset(lacks_group, 0, sizeof lacks_group);
    const uint64_t before = further_count;
    further_end = end > FIRST_ZONE_END ? end : 0;
    last_zone = end > FIRST_ZONE_END ? ZONE_OF(end - 1) : 0;
    further_count = 0;
    for (uint64_t index = 1; index <= last_zone; index++)
        further_count += zone_at(index).count;
    free_count += further_count - before;
}

void frames_init(uint64_t base, uint64_t end)
{
    base = PAGE_UP(base);
    const uint64_t first_end = less(end, FIRST_ZONE_END), count = (first_end - base) / PAGE_BYTES;
    frame_users = (uint32_t *)base;
    group_used = (uint16_t *)(frame_users + count);
    first_frame = PAGE_UP((uint64_t)(group_used + count / ZONE_GROUP + 1));
    frame_count = free_count = (first_end - first_frame) / PAGE_BYTES;
    lowest_free = further_count = 0;
    sweep_note_first_boot();
    grow_further_zones(end);
}

static uint64_t counts_bytes(uint64_t count)
{
    return count * sizeof *frame_users + (count / ZONE_GROUP + 1) * sizeof *group_used;
}

/* Moves its counts, 4 MiB at most, if the new memory has room for them. */
static void grow_first_zone(uint64_t end)
{
    const uint64_t base = end - PAGE_UP(counts_bytes((end - first_frame) / PAGE_BYTES));
    const uint64_t former = (uint64_t)frame_users;
    const uint64_t former_end = PAGE_UP(former + counts_bytes(frame_count));
    if (base <= first_frame + frame_count * PAGE_BYTES || base < former_end)
        return;
    const uint64_t count = (base - first_frame) / PAGE_BYTES;
    uint32_t *users = (uint32_t *)base;
    for (uint64_t number = 0; number < frame_count; number++) {
        if (frame_users[number] != 0)
            users[number] = frame_users[number];
    }
    group_used =
        memcpy(users + count, group_used, (frame_count / ZONE_GROUP + 1) * sizeof *group_used);
    frame_users = users;
    free_count += count - frame_count;
    frame_count = count;
    for (uint64_t frame = former; former > first_frame && frame < former_end; frame += PAGE_BYTES) {
        *users_of(frame) = ZONE_USED_BEFORE;
        sweep_note(frame, 1);
    }
}

bool frames_grow(uint64_t end)
{
    const uint64_t before = free_count;
    if (last_zone == 0)
        grow_first_zone(less(end, FIRST_ZONE_END));
    grow_further_zones(end);
    note_relief();
    return free_count > before;
}

/* --- Taking. Each function returns an address, or 0 ------------------------------------------- */

static uint64_t take(const struct zone *zone, uint64_t first, uint64_t count)
{
    if (first == ZONE_NOWHERE)
        return 0;
    free_count -= count;
    return zone_take(zone, first, count);
}

/* Up to *count, which becomes how many there are unless there is none. */
static uint64_t take_lowest_of(const struct zone *zone, uint64_t *count)
{
    const uint64_t first = zone_find_lowest(zone);
    if (first == ZONE_NOWHERE)
        return 0;
    uint64_t end = first + 1;
    while (end < zone->count && end - first < *count && zone_is_free(zone, end))
        end++;
    *count = end - first;
    return take(zone, first, *count);
}

/* Likewise from the zones `index` to `last`. */
static uint64_t take_lowest(uint64_t index, uint64_t last, uint64_t *count)
{
    while ((index = next_zone(lacks_frame, index)) <= last) {
        const struct zone zone = common_zone(index);
        const uint64_t frame = take_lowest_of(&zone, count);
        if (frame != 0)
            return frame;
        set_bit(lacks_frame, index, true);
    }
    return 0;
}

/* The first zone from `index` on that has an empty group. It is behind `last` if there is none. */
static uint64_t find_roomy_zone(uint64_t index, uint64_t last)
{
    while ((index = next_zone(lacks_group, index)) <= last) {
        const struct zone zone = common_zone(index);
        if (zone_find_groups(&zone, ZONE_GROUP) != ZONE_NOWHERE)
            break;
        set_bit(lacks_group, index, true);
    }
    return index;
}

/* Of the further zones, only one that is sure to have room is searched frame by frame. */
static uint64_t take_run(uint64_t last, uint64_t count)
{
    for (uint64_t index = 0; index <= last; index = find_roomy_zone(index + 1, last)) {
        const struct zone zone = common_zone(index);
        const uint64_t first = index > 0 && count > ZONE_GROUP
                                   ? zone_find_groups(&zone, count)
                                   : zone_find_run(&zone, zone_find_lowest(&zone), count);
        if (first != ZONE_NOWHERE)
            return take(&zone, first, count);
    }
    return 0;
}

static uint64_t take_from_reserve(uint64_t count)
{
    const struct zone zone = zone_at(0);
    const bool may = count <= room_in_reserve();
    return may ? take(&zone, zone_find_run(&zone, reserve_first(), count), count) : 0;
}

uint64_t frames_take_reserved(void)
{
    shortage_set(SHORTAGE_MEMORY, true);
    return take_from_reserve(1);
}

static uint64_t take_up_to_zone(uint64_t last, uint64_t count)
{
    uint64_t frame = 0;
    if (count == 0)
        return 0;
    if (count <= room()) {
        frame = count == 1 ? take_lowest(0, last, &count) : take_run(last, count);
        if (frame == 0 && count > 1 && compaction_make_run(count))
            frame = take_run(0, count);
    } else if (frames_are_exhausted()) {
        shortage_set(SHORTAGE_MEMORY, true);
    }
    return frame != 0 ? frame : take_from_reserve(count);
}

uint64_t frames_take(uint64_t count)
{
    return take_up_to_zone(last_zone, count);
}

uint64_t frames_take_near(uint64_t count)
{
    return take_up_to_zone(less(last_zone, ZONES_NEAR - 1), count);
}

uint64_t frames_take_pinned(void)
{
    const struct zone zone = common_zone(0);
    const uint64_t frame = room() > 0 ? take(&zone, zone_find_highest(&zone), 1) : 0;
    return frame != 0 ? frame : frames_take(1);
}

/* Within the group of `previous`. */
static uint64_t take_behind(uint64_t previous)
{
    const struct zone zone = common_zone(index_of(previous));
    const uint64_t next = (previous - zone.first) / PAGE_BYTES + 1;
    const bool may = next % ZONE_GROUP != 0 && next < zone.count && zone_is_free(&zone, next);
    return may ? take(&zone, next, 1) : 0;
}

/* Others take the lowest free frames, so the rest of the group stays free for a while. */
static uint64_t take_from_empty_group(void)
{
    uint64_t index = find_roomy_zone(1, last_zone);
    if (index > last_zone && (index = find_roomy_zone(0, 0)) > 0)
        return 0;
    const struct zone zone = common_zone(index);
    return take(&zone, zone_find_groups(&zone, ZONE_GROUP), 1);
}

uint64_t frames_take_content(uint64_t previous, uint64_t file_pages)
{
    if (room() == 0)
        return frames_take(1);
    uint64_t frame = previous == 0 ? 0 : take_behind(previous), one = 1;
    if (frame == 0 && previous != 0 && file_pages >= LARGE_FILE_PAGES)
        frame = take_from_empty_group();
    if (frame == 0)
        frame = take_lowest(1, last_zone, &one);
    return frame != 0 ? frame : take_lowest(0, 0, &one);
}

uint64_t frames_take_some(uint64_t *count)
{
    if (*count == 0)
        return 0;
    uint64_t frame = take_lowest(0, last_zone, count);
    if (frame == 0) {
        const struct zone with_reserve = zone_at(0);
        shortage_set(SHORTAGE_MEMORY, true);
        frame = shortage_is_exempt() ? take_lowest_of(&with_reserve, count) : 0;
    }
    *count = frame == 0 ? 0 : *count;
    return frame;
}

/* --- Users ------------------------------------------------------------------------------------ */

void frame_share(uint64_t frame)
{
    uint32_t *count = users_of(frame);
    CHECK(*count > 0);
    CHECK(*count < ZONE_USED_BEFORE - 1);
    (*count)++;
}

bool frame_is_shared(uint64_t frame)
{
    return *users_of(frame) > 1;
}

uint32_t frame_user_count(uint64_t frame)
{
    return *users_of(frame);
}

const void *frame_count_address(uint64_t frame)
{
    return users_of(frame);
}

bool frame_is_reserved(uint64_t frame)
{
    const struct zone zone = zone_at(0);
    return index_of(frame) == 0 && number_in(&zone, frame) >= reserve_first();
}

void frames_release(uint64_t first, uint64_t count)
{
    if (count == 0)
        return;
    for (uint64_t i = 0; i < count && frame_locks_use().frames > 0; i++) {
        if (!frame_is_shared(first + i * PAGE_BYTES))
            frame_mark_locked(first + i * PAGE_BYTES, false);
    }
    frames_release_unmarked(first, count);
}

void frames_release_unmarked(uint64_t first, uint64_t count)
{
    const uint64_t index = index_of(first);
    const struct zone zone = zone_at(index);
    const uint64_t freed = zone_release(&zone, number_in(&zone, first), count);
    if (freed == 0)
        return;
    free_count += freed;
    set_bit(lacks_frame, index, false);
    set_bit(lacks_group, index, false);
    sweep_note(first, count);
    note_relief();
}

uint64_t frames_section_count(void)
{
    const uint64_t end = last_zone > 0 ? further_end : first_frame + frame_count * PAGE_BYTES;
    return (end - ABI_WORLD_BASE + FRAMES_SECTION_BYTES - 1) / FRAMES_SECTION_BYTES;
}

/* How many of the zone's frames are below `address`. */
static uint64_t count_below(const struct zone *zone, uint64_t address)
{
    return address <= zone->first ? 0 : less((address - zone->first) / PAGE_BYTES, zone->count);
}

bool frames_discard_section(uint64_t section, uint64_t *discarded)
{
    const uint64_t first = abi_address_of(section * FRAMES_SECTION_BYTES);
    const struct zone zone = zone_at(index_of(first));
    return zone_discard_free(&zone, count_below(&zone, first),
                             count_below(&zone, first + FRAMES_SECTION_BYTES), discarded);
}

/* --- For compaction --------------------------------------------------------------------------- */

struct frame_range frames_compactable(void)
{
    return (struct frame_range){first_frame, first_frame + reserve_first() * PAGE_BYTES};
}

uint64_t frames_free_in(struct frame_range range)
{
    uint64_t count = 0;
    for (uint64_t at = range.first; at < range.end; at += ZONE_GROUP * PAGE_BYTES)
        count += ZONE_GROUP - group_used[(at - first_frame) / PAGE_BYTES / ZONE_GROUP];
    return count;
}

bool frames_have_run(struct frame_range range, uint64_t count)
{
    struct zone zone = common_zone(0);
    zone.count = count_below(&zone, range.end);
    return zone_find_run(&zone, count_below(&zone, range.first), count) != ZONE_NOWHERE;
}

uint64_t frames_take_outside(struct frame_range range)
{
    const struct zone zone = common_zone(0);
    uint64_t number = zone_find_lowest(&zone), one = 1;
    if (number >= count_below(&zone, range.first) && number < count_below(&zone, range.end))
        number = zone_find_run(&zone, count_below(&zone, range.end), 1);
    return number != ZONE_NOWHERE ? take(&zone, number, 1) : take_lowest(1, last_zone, &one);
}

uint64_t frames_longest_run(void)
{
    const struct zone zone = common_zone(0);
    return zone_longest_run(&zone);
}

/* --- Counts ----------------------------------------------------------------------------------- */

uint64_t frames_free(void)
{
    return free_count;
}

uint64_t frames_used(void)
{
    return frame_count + further_count - free_count;
}

/* Each frame has a count of its users, and each group of frames one of those in use: so full and
 * empty groups are passed in one step. Both stand before the frames, as zeros at first: memory that
 * was never used costs nothing. In a world that has grown they stand behind them. */
#include "objects/linux/memory/frames.h"

#include <string.h>

#include "objects/core/console.h"
#include "objects/linux/cgroups/memory.h"
#include "objects/linux/memory/kernel_calls.h"
#include "objects/linux/memory/limits.h"
#include "objects/linux/misc/shortage.h"

#define USED_BEFORE UINT32_MAX /* free, but not zeros any more */
#define GROUP 512u

static uint32_t *frame_users; /* more than there can be entries of tables that lead to one */
static uint16_t *group_used;
static uint64_t first_frame, frame_count, lowest_free, free_count;

static uint64_t number_of(uint64_t frame)
{
    CHECK(frame >= first_frame && frame < first_frame + frame_count * PAGE_BYTES);
    return (frame - first_frame) / PAGE_BYTES;
}

static uint64_t frame_at(uint64_t number)
{
    return first_frame + number * PAGE_BYTES;
}

static bool is_free(uint64_t number)
{
    return frame_users[number] == 0 || frame_users[number] == USED_BEFORE;
}

/* The first frame of root's reserve, which begins with a group. A tiny world has less. */
static uint64_t reserve_first(void)
{
    uint64_t count = frame_count / FRAMES_RESERVED_SHARE;
    count = count < FRAMES_RESERVED_MIN ? FRAMES_RESERVED_MIN : count;
    count = count > FRAMES_RESERVED_MAX ? FRAMES_RESERVED_MAX : count;
    uint64_t first = frame_count - count;
    if (count > frame_count - shortage_share(frame_count))
        first = shortage_share(frame_count);
    return first / GROUP * GROUP;
}

static uint64_t reserve_free(void)
{
    uint64_t first = reserve_first(), count = frame_count - first;
    for (uint64_t group = first / GROUP; group * GROUP < frame_count; group++)
        count -= group_used[group];
    return count;
}

/* Whether so many are free beside root's reserve and those that are kept for programs' pages. */
static bool has_room_for_files(uint64_t count)
{
    return count + frame_count / FRAMES_KEPT_SHARE + reserve_free() <= free_count;
}

bool frames_are_exhausted(void)
{
    return !has_room_for_files(frame_count / FRAMES_RELIEF_SHARE);
}

/* With free frames the heap can grow again, too. */
static void note_relief(void)
{
    const uint32_t both = 1u << SHORTAGE_MEMORY | 1u << SHORTAGE_HEAP;
    if ((shortages_now() & both) == 0 || frames_are_exhausted())
        return;
    shortage_set(SHORTAGE_MEMORY, false);
    shortage_set(SHORTAGE_HEAP, false);
}

void frames_init(uint64_t base, uint64_t end)
{
    base = PAGE_UP(base);
    uint64_t count = (end - base) / PAGE_BYTES, groups = count / GROUP + 1;
    frame_users = (uint32_t *)base;
    group_used = (uint16_t *)(frame_users + count);
    first_frame = PAGE_UP((uint64_t)(group_used + groups));
    frame_count = free_count = (end - first_frame) / PAGE_BYTES;
    lowest_free = 0;
}

static uint64_t counts_bytes(uint64_t count)
{
    return count * sizeof *frame_users + (count / GROUP + 1) * sizeof *group_used;
}

bool frames_grow(uint64_t end)
{
    uint64_t base = end - PAGE_UP(counts_bytes((end - first_frame) / PAGE_BYTES));
    uint64_t former = (uint64_t)frame_users,
             former_end = PAGE_UP(former + counts_bytes(frame_count));
    if (base <= frame_at(frame_count) || base < former_end)
        return false;
    uint64_t count = (base - first_frame) / PAGE_BYTES;
    uint32_t *users = (uint32_t *)base;
    memcpy(users, frame_users, frame_count * sizeof *users);
    group_used = memcpy(users + count, group_used, (frame_count / GROUP + 1) * sizeof *group_used);
    frame_users = users;
    free_count += count - frame_count;
    frame_count = count;
    for (uint64_t frame = former; former > first_frame && frame < former_end; frame += PAGE_BYTES)
        frame_users[number_of(frame)] = USED_BEFORE;
    note_relief();
    return true;
}

static uint64_t next_group(uint64_t number)
{
    uint64_t next = (number / GROUP + 1) * GROUP;
    return next < frame_count ? next : frame_count;
}

static void find_lowest(void)
{
    while (lowest_free < frame_count && !is_free(lowest_free))
        lowest_free =
            group_used[lowest_free / GROUP] == GROUP ? next_group(lowest_free) : lowest_free + 1;
}

/* Where so many in a row are free from `number` up to `end`, the end of a group; frame_count:
 * nowhere. */
static uint64_t find_run(uint64_t number, uint64_t end, uint64_t count)
{
    uint64_t run = 0;
    while (number < end && run < count) {
        uint64_t next = next_group(number), used = group_used[number / GROUP];
        if (used == GROUP) {
            run = 0;
            number = next;
        } else if (used == 0) {
            run += next - number;
            number = next;
        } else {
            run = is_free(number) ? run + 1 : 0;
            number++;
        }
    }
    return run < count ? frame_count : number - run;
}

static uint64_t take(uint64_t first, uint64_t count)
{
    for (uint64_t number = first; number < first + count; number++) {
        if (frame_users[number] == USED_BEFORE)
            memset((void *)frame_at(number), 0, PAGE_BYTES);
        frame_users[number] = 1;
        group_used[number / GROUP]++;
    }
    free_count -= count;
    return frame_at(first);
}

/* Root's files leave a quarter of the reserve to its programs. */
static uint64_t find_in_reserve(uint64_t count)
{
    uint64_t first = reserve_first();
    bool may = shortage_is_exempt() && count + (frame_count - first) / 4 <= reserve_free();
    return may ? find_run(first, frame_count, count) : frame_count;
}

uint64_t frames_take(uint64_t count)
{
    if (count == 0)
        return 0;
    uint64_t first = frame_count;
    find_lowest();
    if (has_room_for_files(count))
        first = find_run(lowest_free, reserve_first(), count);
    else if (frames_are_exhausted())
        shortage_set(SHORTAGE_MEMORY, true);
    if (first == frame_count)
        first = find_in_reserve(count);
    return first == frame_count ? 0 : take(first, count);
}

uint64_t frames_take_some(uint64_t *count)
{
    find_lowest();
    uint64_t end = lowest_free, last = reserve_first();
    if (lowest_free >= last) {
        shortage_set(SHORTAGE_MEMORY, true);
        last = shortage_is_exempt() ? frame_count : last;
    }
    while (end < last && end - lowest_free < *count && is_free(end))
        end++;
    *count = end - lowest_free;
    return *count == 0 ? 0 : take(lowest_free, *count);
}

void frame_share(uint64_t frame)
{
    uint32_t *count = &frame_users[number_of(frame)];
    CHECK(*count > 0);
    CHECK(*count < USED_BEFORE - 1);
    (*count)++;
}

bool frame_is_shared(uint64_t frame)
{
    return frame_users[number_of(frame)] > 1;
}

uint32_t frame_user_count(uint64_t frame)
{
    return frame_users[number_of(frame)];
}

bool frame_is_reserved(uint64_t frame)
{
    return number_of(frame) >= reserve_first();
}

static void discard(uint64_t first, uint64_t count)
{
    while (count >= DISCARD_PAGES_MIN) {
        uint64_t done = kernel_discard(frame_at(first), count * PAGE_BYTES) / PAGE_BYTES;
        if (done == 0)
            return;
        memset(&frame_users[first], 0, (size_t)done * sizeof *frame_users);
        first += done;
        count -= done;
    }
}

void frames_release(uint64_t first, uint64_t count)
{
    if (count == 0)
        return;
    uint64_t number = number_of(first), end = number + count, gone = number;
    CHECK(end <= frame_count);
    for (; number < end; number++) {
        CHECK(!is_free(number));
        if (--frame_users[number] > 0) {
            discard(gone, number - gone);
            gone = number + 1;
            continue;
        }
        frame_users[number] = USED_BEFORE;
        memcg_uncharge(frame_at(number));
        group_used[number / GROUP]--;
        free_count++;
        if (number < lowest_free)
            lowest_free = number;
    }
    discard(gone, number - gone);
    note_relief();
}

uint64_t frames_free(void)
{
    return free_count;
}

uint64_t frames_used(void)
{
    return frame_count - free_count;
}

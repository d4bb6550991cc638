#include "objects/linux/memory/zone.h"

#include <string.h>

#include "include/abi/paging.h"
#include "objects/core/console.h"
#include "objects/linux/cgroups/memory.h"
#include "objects/linux/memory/frames.h"
#include "objects/linux/memory/kernel_calls.h"
#include "objects/linux/memory/limits.h"

static uint64_t frame_at(const struct zone *zone, uint64_t number)
{
    return zone->first + number * PAGE_BYTES;
}

static uint64_t next_group(const struct zone *zone, uint64_t number)
{
    const uint64_t next = (number / ZONE_GROUP + 1) * ZONE_GROUP;
    return next < zone->count ? next : zone->count;
}

uint64_t zone_find_lowest(const struct zone *zone)
{
    uint64_t *lowest = zone->lowest_free;
    while (*lowest < zone->count) {
        if (zone->group_used[*lowest / ZONE_GROUP] == ZONE_GROUP)
            *lowest = next_group(zone, *lowest);
        else if (zone_is_free(zone, *lowest))
            return *lowest;
        else
            ++*lowest;
    }
    return ZONE_NOWHERE;
}

uint64_t zone_find_highest(const struct zone *zone)
{
    for (uint64_t number = zone->count; number-- > *zone->lowest_free;) {
        if (zone->group_used[number / ZONE_GROUP] == ZONE_GROUP)
            number -= number % ZONE_GROUP;
        else if (zone_is_free(zone, number))
            return number;
    }
    return ZONE_NOWHERE;
}

uint64_t zone_longest_run(const struct zone *zone)
{
    uint64_t longest = 0, run = 0;
    for (uint64_t number = 0, next; number < zone->count; number = next) {
        const unsigned used = zone->group_used[number / ZONE_GROUP];
        const bool is_mixed = used > 0 && used < ZONE_GROUP;
        next = is_mixed ? number + 1 : next_group(zone, number);
        run = (is_mixed ? zone_is_free(zone, number) : used == 0) ? run + next - number : 0;
        longest = run > longest ? run : longest;
    }
    return longest;
}

/* Passes the groups that have more than `used_max` frames in use. */
static uint64_t find(const struct zone *zone, uint64_t number, uint64_t count, unsigned used_max)
{
    uint64_t run = 0;
    while (number < zone->count && run < count) {
        const uint64_t next = next_group(zone, number);
        const unsigned used = zone->group_used[number / ZONE_GROUP];
        if (used == 0 || used > used_max) {
            run = used == 0 ? run + next - number : 0;
            number = next;
        } else {
            run = zone_is_free(zone, number) ? run + 1 : 0;
            number++;
        }
    }
    return run < count ? ZONE_NOWHERE : number - run;
}

uint64_t zone_find_run(const struct zone *zone, uint64_t number, uint64_t count)
{
    return find(zone, number, count, ZONE_GROUP - 1);
}

uint64_t zone_find_groups(const struct zone *zone, uint64_t count)
{
    return find(zone, *zone->lowest_free, count, 0);
}

/* Free frames, until fewer than `count_min` are left. */
static void discard(const struct zone *zone, uint64_t first, uint64_t count, uint64_t count_min)
{
    while (count >= count_min) {
        const uint64_t done =
            kernel_discard(frame_at(zone, first), count * PAGE_BYTES) / PAGE_BYTES;
        if (done == 0)
            return;
        memset(&zone->users[first], 0, (size_t)done * sizeof *zone->users);
        first += done;
        count -= done;
    }
}

/* Writing to a frame that is not resident would wait for the disk, so it is discarded. The free
 * frames behind it are probably as cold. */
static void clear(const struct zone *zone, uint64_t number)
{
    if (kernel_probe(frame_at(zone, number)) != 0) {
        uint64_t count = 1;
        while (count < DISCARD_PAGES_MIN && number + count < zone->count &&
               zone->users[number + count] == ZONE_USED_BEFORE)
            count++;
        discard(zone, number, count, 1);
    }
    if (zone->users[number] == ZONE_USED_BEFORE)
        memset((void *)frame_at(zone, number), 0, PAGE_BYTES);
}

uint64_t zone_take(const struct zone *zone, uint64_t first, uint64_t count)
{
    for (uint64_t number = first; number < first + count; number++) {
        if (zone->users[number] == ZONE_USED_BEFORE)
            clear(zone, number);
        zone->users[number] = 1;
        zone->group_used[number / ZONE_GROUP]++;
    }
    return frame_at(zone, first);
}

uint64_t zone_release(const struct zone *zone, uint64_t first, uint64_t count)
{
    uint64_t gone = first, freed = 0;
    CHECK(first + count <= zone->count);
    for (uint64_t number = first; number < first + count; number++) {
        CHECK(!zone_is_free(zone, number));
        if (--zone->users[number] > 0) {
            discard(zone, gone, number - gone, DISCARD_PAGES_MIN);
            gone = number + 1;
            continue;
        }
        zone->users[number] = ZONE_USED_BEFORE;
        memcg_uncharge(frame_at(zone, number));
        zone->group_used[number / ZONE_GROUP]--;
        freed++;
        if (number < *zone->lowest_free)
            *zone->lowest_free = number;
    }
    discard(zone, gone, first + count - gone, DISCARD_PAGES_MIN);
    return freed;
}

bool zone_discard_free(const struct zone *zone, uint64_t first, uint64_t end, uint64_t *discarded)
{
    if (first == end)
        return true;
    const uint64_t head = kernel_probe((uint64_t)&zone->users[first]);
    const uint64_t tail = kernel_probe((uint64_t)&zone->users[end - 1]);
    if (head != 0 || tail != 0)
        return head == ABI_FAULT_LOST || tail == ABI_FAULT_LOST;
    for (uint64_t number = first; number < end; number++) {
        uint64_t count = 0;
        while (number + count < end && zone->users[number + count] == ZONE_USED_BEFORE)
            count++;
        discard(zone, number, count, 1);
        number += count;
        *discarded += count;
    }
    return true;
}

/* An AVL tree: the heights of both parts of each region differ by one at most. So recursion ends
 * within REGIONS_HEIGHT_MAX steps. */
#include "objects/linux/memory/regions.h"

#include <stddef.h>

#include "objects/core/console.h"
#include "objects/linux/memory/limits.h"

struct region *regions_find(const struct regions *regions, uint64_t at)
{
    struct region *found = NULL;
    for (struct region *region = regions->top; region != NULL;) {
        if (region->end > at) {
            found = region;
            region = region->below;
        } else {
            region = region->above;
        }
    }
    return found;
}

struct region *regions_before(const struct regions *regions, uint64_t at)
{
    struct region *found = NULL;
    for (struct region *region = regions->top; region != NULL;) {
        if (region->first < at) {
            found = region;
            region = region->above;
        } else {
            region = region->below;
        }
    }
    return found;
}

/* True: there is room just below *end. False: none in this part; *end is below it. */
static bool seek_gap(const struct region *part, uint64_t *end, uint64_t bytes)
{
    if (part == NULL || part->lowest >= *end)
        return false;
    if (*end > part->highest && *end - part->highest >= bytes)
        return true;
    if (*end >= part->highest && part->gap < bytes) {
        *end = part->lowest;
        return false;
    }
    if (seek_gap(part->above, end, bytes))
        return true;
    if (*end > part->end && *end - part->end >= bytes)
        return true;
    if (part->first < *end)
        *end = part->first;
    return seek_gap(part->below, end, bytes);
}

uint64_t regions_find_gap(const struct regions *regions, uint64_t end, uint64_t bytes)
{
    (void)seek_gap(regions->top, &end, bytes);
    return end > bytes ? end - bytes : 0;
}

/* --- Changes ---------------------------------------------------------------------------------- */

static uint64_t height_of(const struct region *part)
{
    return part == NULL ? 0 : part->height;
}

static uint64_t larger(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

static void measure(struct region *region)
{
    const struct region *below = region->below, *above = region->above;
    region->height = larger(height_of(below), height_of(above)) + 1;
    region->lowest = below == NULL ? region->first : below->lowest;
    region->highest = above == NULL ? region->end : above->highest;
    uint64_t gap = 0;
    if (below != NULL)
        gap = larger(below->gap, region->first - below->highest);
    if (above != NULL)
        gap = larger(gap, larger(above->gap, above->lowest - region->end));
    region->gap = gap;
}

static struct region *lift_below(struct region *region)
{
    struct region *top = region->below;
    CHECK(top != NULL);
    region->below = top->above;
    top->above = region;
    measure(region);
    measure(top);
    return top;
}

static struct region *lift_above(struct region *region)
{
    struct region *top = region->above;
    CHECK(top != NULL);
    region->above = top->below;
    top->below = region;
    measure(region);
    measure(top);
    return top;
}

/* One of its parts is two higher at most. Returns what stands in its place then. */
static struct region *balance(struct region *region)
{
    struct region *below = region->below, *above = region->above;
    if (below != NULL && below->height > height_of(above) + 1) {
        if (height_of(below->below) < height_of(below->above))
            region->below = lift_above(below);
        return lift_below(region);
    }
    if (above != NULL && above->height > height_of(below) + 1) {
        if (height_of(above->above) < height_of(above->below))
            region->above = lift_below(above);
        return lift_above(region);
    }
    measure(region);
    return region;
}

static struct region *add_to(struct region *part, struct region *region)
{
    if (part == NULL)
        return region;
    if (region->first < part->first)
        part->below = add_to(part->below, region);
    else
        part->above = add_to(part->above, region);
    return balance(part);
}

void regions_add(struct regions *regions, struct region *region)
{
    struct region *before = regions_before(regions, region->first);
    struct region **link = before == NULL ? &regions->first : &before->next;
    region->next = *link;
    *link = region;
    region->below = region->above = NULL;
    measure(region);
    regions->top = add_to(regions->top, region);
    regions->count++;
}

static struct region *take_lowest(struct region *part, struct region **lowest)
{
    if (part->below == NULL) {
        *lowest = part;
        return part->above;
    }
    part->below = take_lowest(part->below, lowest);
    return balance(part);
}

static struct region *remove_from(struct region *part, const struct region *region)
{
    CHECK(part != NULL);
    if (part == region) {
        struct region *heir;
        if (part->above == NULL)
            return part->below;
        struct region *above = take_lowest(part->above, &heir);
        heir->below = part->below;
        heir->above = above;
        return balance(heir);
    }
    if (region->first < part->first)
        part->below = remove_from(part->below, region);
    else
        part->above = remove_from(part->above, region);
    return balance(part);
}

void regions_remove(struct regions *regions, struct region *region)
{
    struct region *before = regions_before(regions, region->first);
    *(before == NULL ? &regions->first : &before->next) = region->next;
    regions->top = remove_from(regions->top, region);
    regions->count--;
}

static void measure_path(struct region *part, const struct region *region)
{
    if (part != region)
        measure_path(region->first < part->first ? part->below : part->above, region);
    measure(part);
}

void regions_set_first(struct regions *regions, struct region *region, uint64_t first)
{
    region->first = first;
    measure_path(regions->top, region);
}

void regions_set_end(struct regions *regions, struct region *region, uint64_t end)
{
    region->end = end;
    measure_path(regions->top, region);
}

/* --- Checks ----------------------------------------------------------------------------------- */

/* Returns how many there are. */
static uint64_t check_part(const struct region *part)
{
    if (part == NULL)
        return 0;
    uint64_t count = check_part(part->below) + check_part(part->above) + 1;
    struct region again = *part;
    measure(&again);
    CHECK(again.height == part->height);
    CHECK(again.lowest == part->lowest);
    CHECK(again.highest == part->highest);
    CHECK(again.gap == part->gap);
    uint64_t below = height_of(part->below), above = height_of(part->above);
    CHECK(below <= above + 1);
    CHECK(above <= below + 1);
    CHECK(part->height <= REGIONS_HEIGHT_MAX);
    return count;
}

void regions_check(const struct regions *regions)
{
    uint64_t listed = 0;
    for (const struct region *region = regions->first; region != NULL; region = region->next) {
        CHECK(region->first < region->end);
        CHECK(region->next == NULL || region->end <= region->next->first);
        CHECK(regions_find(regions, region->first) == region);
        listed++;
    }
    CHECK(check_part(regions->top) == listed);
    CHECK(regions->count == listed);
}

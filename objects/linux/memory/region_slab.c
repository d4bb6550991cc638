#include "objects/linux/memory/region_slab.h"

#include <stddef.h>

#include "objects/linux/lib/table_use.h"
#include "objects/linux/memory/frames.h"
#include "objects/linux/memory/limits.h"
#include "objects/linux/memory/regions.h"
#include "objects/linux/memory/space_internal.h"
#include "objects/linux/process/census.h"
#include "objects/linux/process/process.h"
#include "objects/linux/process/shortage.h"

/* Stands at the beginning of its frame. */
struct region_slab {
    struct region_slab *next, *previous; /* of those with a free place */
    struct region *free;                 /* linked by `next`: places that were used before */
    uint32_t used, begun;                /* places; from `begun` on none was ever used */
};

#define PLACES ((PAGE_BYTES - sizeof(struct region_slab)) / sizeof(struct region))
#define PLACES_MAX (2ull * REGIONS_ALL_MAX) /* so that one user can have nearly that many */

static struct region_slab *open_slabs;
static uint32_t places_used; /* without those that an earlier release gave */

static void open_slab(struct region_slab *slab)
{
    slab->previous = NULL;
    slab->next = open_slabs;
    if (open_slabs != NULL)
        open_slabs->previous = slab;
    open_slabs = slab;
}

static void close_slab(const struct region_slab *slab)
{
    *(slab->previous == NULL ? &open_slabs : &slab->previous->next) = slab->next;
    if (slab->next != NULL)
        slab->next->previous = slab->previous;
}

static uint64_t weigh_regions(const struct process *process)
{
    return process->space == NULL ? 0 : process->space->regions.count / process->space->users;
}

static uint64_t count_regions(uint32_t user)
{
    return census_sum(user, weigh_regions);
}

struct region *region_slab_alloc(void)
{
    struct region_slab *slab = open_slabs;
    if (!shortage_admits(SHORTAGE_MAPPINGS, places_used, 1, PLACES_MAX, count_regions))
        return NULL;
    if (slab == NULL) {
        uint64_t count = 1;
        slab = (struct region_slab *)frames_take_some(&count);
        if (slab == NULL)
            return NULL;
        open_slab(slab);
    }
    struct region *region = slab->free;
    if (region != NULL)
        slab->free = region->next;
    else
        region = (struct region *)(slab + 1) + slab->begun++;
    if (++slab->used == PLACES)
        close_slab(slab);
    places_used++;
    return region;
}

void region_slab_free(struct region *region)
{
    struct region_slab *slab = (struct region_slab *)((uint64_t)region & ~(PAGE_BYTES - 1));
    places_used -= places_used > 0;
    shortage_released(SHORTAGE_MAPPINGS, places_used, PLACES_MAX);
    if (slab->used-- == PLACES)
        open_slab(slab);
    region->next = slab->free;
    slab->free = region;
    if (slab->used > 0)
        return;
    close_slab(slab);
    frames_release((uint64_t)slab, 1);
}

struct table_use table_use_mappings(void)
{
    return (struct table_use){places_used, PLACES_MAX};
}

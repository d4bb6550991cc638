#include "objects/linux/memory/shelves.h"

#include <stddef.h>

#include "objects/linux/lib/table_use.h"
#include "objects/linux/memory/frames.h"
#include "objects/linux/memory/limits.h"
#include "objects/linux/memory/regions.h"
#include "objects/linux/process/shortage.h"

/* Stands at the beginning of its frame. */
struct shelf {
    struct shelf *next, *previous; /* of those with a free place */
    struct region *free;           /* linked by `next`: places that were used before */
    uint32_t used, begun;          /* places; from `begun` on none was ever used */
};

#define PLACES ((PAGE_BYTES - sizeof(struct shelf)) / sizeof(struct region))

static struct shelf *shelves_open;
static uint32_t places_used; /* without those that an earlier release gave */

static void open_shelf(struct shelf *shelf)
{
    shelf->previous = NULL;
    shelf->next = shelves_open;
    if (shelves_open != NULL)
        shelves_open->previous = shelf;
    shelves_open = shelf;
}

static void close_shelf(const struct shelf *shelf)
{
    *(shelf->previous == NULL ? &shelves_open : &shelf->previous->next) = shelf->next;
    if (shelf->next != NULL)
        shelf->next->previous = shelf->previous;
}

struct region *shelves_take(void)
{
    struct shelf *shelf = shelves_open;
    if (!shortage_admits(SHORTAGE_MAPPINGS, places_used, REGIONS_ALL_MAX))
        return NULL;
    if (shelf == NULL) {
        uint64_t count = 1;
        shelf = (struct shelf *)frames_take_some(&count);
        if (shelf == NULL)
            return NULL;
        open_shelf(shelf);
    }
    struct region *region = shelf->free;
    if (region != NULL)
        shelf->free = region->next;
    else
        region = (struct region *)(shelf + 1) + shelf->begun++;
    if (++shelf->used == PLACES)
        close_shelf(shelf);
    places_used++;
    return region;
}

void shelves_give(struct region *region)
{
    struct shelf *shelf = (struct shelf *)((uint64_t)region & ~(PAGE_BYTES - 1));
    places_used -= places_used > 0;
    shortage_released(SHORTAGE_MAPPINGS, places_used, REGIONS_ALL_MAX);
    if (shelf->used-- == PLACES)
        open_shelf(shelf);
    region->next = shelf->free;
    shelf->free = region;
    if (shelf->used > 0)
        return;
    close_shelf(shelf);
    frames_release((uint64_t)shelf, 1);
}

struct table_use table_use_mappings(void)
{
    return (struct table_use){places_used, REGIONS_ALL_MAX};
}

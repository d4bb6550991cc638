#include "objects/linux/memory/space.h"

#include <stdlib.h>

#include "objects/linux/files/tree.h"
#include "objects/linux/memory/limits.h"
#include "objects/linux/memory/pause.h"
#include "objects/linux/memory/space_internal.h"

static struct space *entered, *spaces;

void space_enter(struct space *space)
{
    if (space == entered || space == NULL)
        return;
    entered = space;
    tables_use(&space->tables);
}

struct space *space_entered(void)
{
    return entered;
}

struct space *spaces_next(const struct space *previous)
{
    return previous == NULL ? spaces : previous->next;
}

bool spaces_overlap(void)
{
    const struct space *space = spaces;
    while (space != NULL && !tables_overlap(&space->tables))
        space = space->next;
    return space != NULL;
}

struct space *space_new(void)
{
    struct space *space = calloc(1, sizeof *space);
    if (space == NULL || !tables_begin(&space->tables)) {
        free(space);
        return NULL;
    }
    space->users = 1;
    space->next = spaces;
    spaces = space;
    return space;
}

struct space *space_share(struct space *space)
{
    space->users++;
    return space;
}

/* Removes the lowest pages and regions. Cutting a region's beginning off would need memory. */
static void clear_chunk(struct space *space)
{
    uint64_t end = space_chunk(space, 0, PROGRAMS_END);
    while (space->regions.first != NULL && space->regions.first->end <= end)
        space_remove_region(space, space->regions.first);
    space_forget_pages(space, 0, end);
    tables_trim(&space->tables, 0, end);
}

bool space_is_small(const struct space *space)
{
    return space->tables.count <= (uint64_t)CHUNKS_OF_SMALL_SPACE * CHUNK_TABLES &&
           space->regions.count <= (uint64_t)CHUNKS_OF_SMALL_SPACE * CHUNK_REGIONS;
}

void space_drain(struct space *space)
{
    while (space->users == 1 && !space_is_small(space)) {
        clear_chunk(space);
        (void)pause_for_others();
    }
}

void space_clear(struct space *space)
{
    space->was_cleared = true;
    if (!space_is_small(space)) {
        clear_chunk(space);
        return;
    }
    while (space->regions.first != NULL)
        space_remove_region(space, space->regions.first);
    tables_trim(&space->tables, 0, PROGRAMS_END);
}

bool space_was_cleared(const struct space *space)
{
    return space->was_cleared != 0;
}

void space_release(struct space *space)
{
    if (--space->users > 0)
        return;
    while (space->regions.first != NULL)
        space_remove_region(space, space->regions.first);
    if (entered == space)
        entered = NULL;
    struct space **link = &spaces;
    while (*link != space)
        link = &(*link)->next;
    *link = space->next;
    tables_end(&space->tables);
    free(space);
}

/* Does spaces_forget_file for the regions from `region` on that begin below `end`, with one
 * invalidation in the kernel. Returns the next region. */
static const struct region *forget_file(struct space *space, const struct region *region,
                                        uint64_t end, const struct inode *inode, bool *is_mapped,
                                        bool *is_locked)
{
    uint64_t behind = PAGE_UP(inode->size), lowest = end, highest = 0;
    for (; region != NULL && region->first < end; region = region->next) {
        if (region->inode != inode)
            continue;
        *is_mapped = true;
        uint64_t from = region->first;
        const bool has_lock = (region->flags & REGION_LOCKED) != 0;
        *is_locked |= has_lock;
        if ((!region->shared || has_lock) && behind > region->offset)
            from += behind - region->offset;
        if (from < region->end)
            tables_drop_quietly(&space->tables, from, region->end, &lowest, &highest);
    }
    tables_forget(&space->tables, lowest, highest);
    return region;
}

bool spaces_forget_file(struct inode *inode)
{
    if (inode->is_unmapped)
        return false;
    bool is_mapped = false, is_locked = false;
    for (struct space *space = spaces; space != NULL; space = space->next) {
        const struct region *region = space->regions.first;
        region = forget_file(space, region, ABI_WORLD_BASE, inode, &is_mapped, &is_locked);
        (void)forget_file(space, region, PROGRAMS_END, inode, &is_mapped, &is_locked);
    }
    inode->is_unmapped = !is_mapped;
    return is_locked;
}

uint64_t space_bytes(const struct space *space)
{
    return space->bytes;
}

uint64_t space_pages(const struct space *space)
{
    return space->tables.held;
}

const struct tables *space_tables(const struct space *space)
{
    return &space->tables;
}

uint64_t space_frames(const struct space *space)
{
    return space->tables.held + space->tables.count +
           space->regions.count * sizeof(struct region) / PAGE_BYTES;
}

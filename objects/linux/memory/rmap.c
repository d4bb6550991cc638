#include "objects/linux/memory/rmap.h"

#include "objects/linux/files/tree.h"
#include "objects/linux/memory/space.h"
#include "objects/linux/memory/tables.h"

/* Where the region has that page of its file, or the nearer one of its ends. */
static uint64_t address_of(const struct region *region, uint64_t number)
{
    const uint64_t first = region->offset / PAGE_BYTES;
    const uint64_t count = (region->end - region->first) / PAGE_BYTES;
    if (number < first)
        return region->first;
    return number - first < count ? region->first + (number - first) * PAGE_BYTES : region->end;
}

static void unmap_in(struct space *space, const struct region *region, uint64_t from, uint64_t end)
{
    for (uint64_t at = from, frame; (frame = space_next_frame(space, &at, end)) != 0;
         at += PAGE_BYTES) {
        const uint64_t number = (region->offset + (at - region->first)) / PAGE_BYTES;
        if (frame == pages_find(&region->node->pages, number))
            continue;
        if (from < at)
            space_forget_pages(space, from, at - from);
        from = at + PAGE_BYTES;
    }
    if (from < end)
        space_forget_pages(space, from, end - from);
}

void rmap_unmap(const struct node *node, uint64_t first, uint64_t end)
{
    for (struct space *space = NULL; (space = spaces_next(space)) != NULL;) {
        for (const struct region *region = space_region(space, 0); region != NULL;
             region = region->next) {
            if (region->node == node)
                unmap_in(space, region, address_of(region, first), address_of(region, end));
        }
    }
}

/* Returns how many it has replaced. */
static uint32_t replace_in(const struct space *space, const struct node *node, uint64_t number,
                           uint64_t old)
{
    const uint64_t frame = pages_find(&node->pages, number);
    uint32_t count = 0;
    for (const struct region *region = space_region(space, 0); region != NULL;
         region = region->next) {
        if (region->node != node || address_of(region, number) == address_of(region, number + 1))
            continue;
        const uint64_t at = address_of(region, number);
        uint64_t *entry = tables_entry(space_tables(space), at);
        if (entry == NULL || (*entry & ENTRY_HELD) == 0 || tables_frame(*entry) != old)
            continue;
        frame_share(frame);
        *entry = tables_entry_for(frame, region->rights, region->shared);
        tables_forget(space_tables(space), at, at + PAGE_BYTES);
        frames_release(old, 1);
        count++;
    }
    return count;
}

/* The writer's own space comes first: usually it has the only mapping. */
void rmap_replace(const struct node *node, uint64_t number, uint64_t old, uint32_t count_max)
{
    const struct space *own = space_entered();
    uint32_t count = own == NULL ? 0 : replace_in(own, node, number, old);
    for (const struct space *space = NULL;
         count < count_max && (space = spaces_next(space)) != NULL;)
        count += space == own ? 0 : replace_in(space, node, number, old);
}

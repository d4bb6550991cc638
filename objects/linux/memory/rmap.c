#include "objects/linux/memory/rmap.h"

#include "objects/linux/files/tree.h"
#include "objects/linux/memory/space_internal.h"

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
        if (frame == pages_find(&region->inode->pages, number))
            continue;
        if (from < at)
            space_forget_pages(space, from, at - from);
        from = at + PAGE_BYTES;
    }
    if (from < end)
        space_forget_pages(space, from, end - from);
}

static void unmap(const struct inode *inode, uint64_t first, uint64_t end, bool keeps_locked)
{
    for (struct space *space = NULL; (space = spaces_next(space)) != NULL;) {
        for (const struct region *region = space_region(space, 0); region != NULL;
             region = region->next) {
            if (region->inode != inode)
                continue;
            const uint64_t from = address_of(region, first), to = address_of(region, end);
            if (!keeps_locked || (region->flags & REGION_LOCKED) == 0)
                unmap_in(space, region, from, to);
            else if (region->shared && (region->prot & PROT_WRITE) != 0)
                tables_protect(&space->tables, from, to, PROT_READ | (region->prot & PROT_EXEC));
        }
    }
}

void rmap_unmap(const struct inode *inode, uint64_t first, uint64_t end)
{
    unmap(inode, first, end, false);
}

void rmap_protect(const struct inode *inode, uint64_t first, uint64_t end)
{
    unmap(inode, first, end, true);
}

struct replacement {
    const struct inode *inode;
    uint64_t first, end;
    const uint64_t *old;
    uint64_t left; /* mappings that may still be found */
};

static void replace_in_region(const struct space *space, const struct region *region,
                              struct replacement *work)
{
    const uint64_t end = address_of(region, work->end);
    for (uint64_t at = address_of(region, work->first); at < end; at += PAGE_BYTES) {
        const uint64_t number = (region->offset + (at - region->first)) / PAGE_BYTES;
        const uint64_t old = work->old[number - work->first];
        uint64_t *entry = old == 0 ? NULL : tables_entry(space_tables(space), at);
        if (entry == NULL || (*entry & ENTRY_HELD) == 0 || tables_frame(*entry) != old)
            continue;
        const uint64_t frame = pages_find(&work->inode->pages, number);
        frame_share(frame);
        tables_replace(space_tables(space), at, entry,
                       tables_entry_for(frame, region->prot, region->shared));
        tables_forget(space_tables(space), at, at + PAGE_BYTES);
        frames_release(old, 1);
        work->left--;
    }
}

static void replace_in(const struct space *space, struct replacement *work)
{
    for (const struct region *region = space_region(space, 0); region != NULL && work->left > 0;
         region = region->next) {
        if (region->inode == work->inode)
            replace_in_region(space, region, work);
    }
}

/* The writer's own space comes first: usually it has the only mapping. */
void rmap_replace(const struct inode *inode, uint64_t first, uint64_t end, const uint64_t *old,
                  uint64_t count_max)
{
    struct replacement work = {inode, first, end, old, count_max};
    const struct space *own = space_entered();
    if (own != NULL)
        replace_in(own, &work);
    for (const struct space *space = NULL; work.left > 0 && (space = spaces_next(space)) != NULL;) {
        if (space != own)
            replace_in(space, &work);
    }
}

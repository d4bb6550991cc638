/* Adds, removes, changes and moves the mappings of an address space (space.h). */
#include <asm-generic/errno.h>

#include "include/abi/paging.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/lib/sysctl.h"
#include "objects/linux/memory/kernel_calls.h"
#include "objects/linux/memory/limits.h"
#include "objects/linux/memory/pause.h"
#include "objects/linux/memory/region_slab.h"
#include "objects/linux/memory/space_internal.h"
#include "objects/linux/memory/writable_code.h"

const struct region *space_region(const struct space *space, uint64_t at)
{
    return regions_find(&space->regions, at);
}

static bool is_within(uint64_t at, uint64_t bytes, uint64_t first, uint64_t end)
{
    return bytes > 0 && at >= first && at < end && bytes <= end - at;
}

/* Any world may grow into the far window, so no program gets it. */
bool space_is_for_programs(const struct space *space, uint64_t at, uint64_t bytes)
{
    const uint64_t low_end = tables_overlap(&space->tables) ? ABI_OVERLAP_END : ABI_WORLD_BASE;
    return is_within(at, bytes, ABI_FAR_END, kernel_programs_end()) ||
           is_within(at, bytes, ABI_OWN_END, ABI_FAR_BASE) || is_within(at, bytes, LOWEST, low_end);
}

bool space_may_map(const struct space *space, uint64_t at, uint64_t bytes, unsigned rights)
{
    if (rights == 0)
        return is_within(at, bytes, LOWEST, kernel_programs_end());
    if (!is_within(at, bytes, LOWEST, ABI_OVERLAP_END) || !abi_overlaps(at, bytes))
        return space_is_for_programs(space, at, bytes);
    return (rights & PROT_EXEC) == 0 && (tables_overlap(&space->tables) || kernel_allows_overlap());
}

/* Call when a region has got rights that space_may_map allows. */
static void note_rights(struct space *space, const struct region *region)
{
    if (region->prot != 0 && abi_overlaps(region->first, region->end - region->first) &&
        !tables_overlap(&space->tables))
        tables_mark_overlap(&space->tables);
    writable_code_note_region(space, region);
}

bool space_is_free(const struct space *space, uint64_t at, uint64_t bytes)
{
    const struct region *region = regions_find(&space->regions, at);
    return space_is_for_programs(space, at, bytes) &&
           (region == NULL || region->first >= at + bytes);
}

/* Regions begin and end at `at` from now on. False: there would be too many. */
static bool split(struct space *space, uint64_t at)
{
    struct region *region = regions_find(&space->regions, at);
    if (region == NULL || region->first >= at)
        return true;
    struct region *rest =
        space->regions.count >= sysctl_get(SYSCTL_MAX_MAP_COUNT) ? NULL : region_slab_alloc();
    if (rest == NULL)
        return false;
    *rest = *region;
    rest->first = at;
    rest->offset += rest->inode == NULL ? 0 : at - region->first;
    inode_get(rest->inode);
    regions_set_end(&space->regions, region, at);
    regions_add(&space->regions, rest);
    return true;
}

static bool continues(const struct region *region, const struct region *next)
{
    return region->end == next->first && region->prot == next->prot &&
           region->shared == next->shared && region->inode == next->inode &&
           region->refused == next->refused && region->at_fork == next->at_fork &&
           region->flags == next->flags &&
           (region->inode == NULL ||
            region->offset + (region->end - region->first) == next->offset);
}

void space_merge_regions(struct space *space, uint64_t at)
{
    struct region *region = regions_before(&space->regions, at);
    struct region *next = region == NULL ? NULL : region->next;
    if (next == NULL || !continues(region, next))
        return;
    uint64_t end = next->end;
    regions_remove(&space->regions, next);
    regions_set_end(&space->regions, region, end);
    inode_put(next->inode);
    region_slab_free(next);
}

void space_set_mmap_base(struct space *space, uint64_t base)
{
    space->mmap_base = base;
}

uint64_t space_find_room(const struct space *space, uint64_t bytes)
{
    const uint64_t ends[] = {space->mmap_base != 0 ? space->mmap_base : MMAP_BASE_DEFAULT,
                             ABI_FAR_BASE, kernel_programs_end()};
    for (size_t i = 0; i < sizeof ends / sizeof *ends; i++) {
        const uint64_t at = regions_find_gap(&space->regions, ends[i], bytes);
        if (at >= ABI_OWN_END && space_is_for_programs(space, at, bytes))
            return at;
    }
    return 0;
}

int64_t space_map(struct space *space, uint64_t at, uint64_t bytes, bool fixed,
                  const struct region *what)
{
    bytes = PAGE_UP(bytes);
    if (!fixed &&
        (at % PAGE_BYTES != 0 || abi_overlaps(at, bytes) || !space_is_free(space, at, bytes)))
        at = space_find_room(space, bytes);
    if (!space_may_map(space, at, bytes, what->prot))
        return -ENOMEM;
    inode_get(what->inode); /* first, as what is replaced may have its last use */
    bool has_room = (!fixed || space_unmap(space, at, bytes) == 0) &&
                    space->regions.count < sysctl_get(SYSCTL_MAX_MAP_COUNT);
    struct region *region = has_room ? region_slab_alloc() : NULL;
    if (region == NULL) {
        if (what->inode != NULL)
            what->inode->open_count--; /* the caller releases it */
        return -ENOMEM;
    }
    *region = *what;
    region->first = at;
    region->end = at + bytes;
    region->offset = region->inode == NULL ? 0 : region->offset;
    if (region->inode != NULL)
        region->inode->is_unmapped = false;
    regions_add(&space->regions, region);
    note_rights(space, region);
    space->bytes += bytes;
    space_merge_regions(space, at + bytes);
    space_merge_regions(space, at);
    return (int64_t)at;
}

void space_remove_region(struct space *space, struct region *region)
{
    tables_drop(&space->tables, region->first, region->end);
    regions_remove(&space->regions, region);
    space->bytes -= region->end - region->first;
    inode_put(region->inode);
    region_slab_free(region);
}

int64_t space_unmap(struct space *space, uint64_t at, uint64_t bytes)
{
    uint64_t end = at + PAGE_UP(bytes);
    if (!split(space, at) || !split(space, end))
        return -ENOMEM;
    struct region *region;
    bool some = false;
    while ((region = regions_find(&space->regions, at)) != NULL && region->first < end) {
        space_remove_region(space, region);
        some = true;
    }
    const struct region *before = regions_before(&space->regions, at);
    if (some)
        tables_trim(&space->tables, before == NULL ? 0 : before->end,
                    region == NULL ? PROGRAMS_END : region->first);
    return 0;
}

/* The region at `at`, which ends at `end` at the latest. NULL: there is none, or no room for it. */
static struct region *cut_out(struct space *space, uint64_t at, uint64_t end)
{
    struct region *region = regions_find(&space->regions, at);
    if (region == NULL || region->first > at || !split(space, at) || !split(space, end))
        return NULL;
    return regions_find(&space->regions, at);
}

int64_t space_protect(struct space *space, uint64_t at, uint64_t bytes, unsigned rights)
{
    for (uint64_t end = at + PAGE_UP(bytes); at < end;) {
        const struct region *found = regions_find(&space->regions, at);
        if (found != NULL && found->first <= at &&
            ((found->refused & rights) != 0 ||
             !space_may_map(space, at, (found->end < end ? found->end : end) - at, rights)))
            return -EACCES;
        struct region *region = cut_out(space, at, end);
        if (region == NULL)
            return -ENOMEM;
        uint64_t first = at;
        at = region->end;
        if (region->prot != rights) {
            region->prot = rights;
            note_rights(space, region);
            tables_protect(&space->tables, region->first, region->end, rights);
        }
        if (at >= end)
            space_merge_regions(space, at);
        space_merge_regions(space, first);
    }
    return 0;
}

int64_t space_change(struct space *space, uint64_t at, uint64_t end, struct region_change change)
{
    for (unsigned count = 1; at < end; count++) {
        struct region *region = cut_out(space, at, end);
        if (region == NULL)
            return -ENOMEM;
        uint64_t first = at;
        at = region->end;
        region->flags = (uint16_t)((region->flags & ~change.cleared) | change.set);
        region->at_fork = change.sets_at_fork ? change.at_fork : region->at_fork;
        if (at >= end)
            space_merge_regions(space, at);
        space_merge_regions(space, first);
        if (count % CHUNK_REGIONS == 0)
            (void)pause_for_others();
    }
    return 0;
}

unsigned space_future_locks(const struct space *space)
{
    return (unsigned)space->future_locks;
}

void space_set_future_locks(struct space *space, unsigned flags)
{
    space->future_locks = flags;
}

void space_forget_pages(struct space *space, uint64_t at, uint64_t bytes)
{
    uint64_t end = at + PAGE_UP(bytes);
    for (const struct region *region = regions_find(&space->regions, at);
         region != NULL && region->first < end; region = region->next)
        tables_drop(&space->tables, region->first > at ? region->first : at,
                    region->end < end ? region->end : end);
}

/* --- Pieces ----------------------------------------------------------------------------------- */

uint64_t space_chunk_of_regions(const struct space *space, uint64_t at, uint64_t end)
{
    const struct region *region = regions_find(&space->regions, at);
    for (unsigned count = 1; region != NULL && region->end < end; region = region->next) {
        if (count++ == CHUNK_REGIONS)
            return region->end;
    }
    return end;
}

uint64_t space_chunk(const struct space *space, uint64_t at, uint64_t end)
{
    uint64_t count = CHUNK_TABLES;
    return tables_span(&space->tables, at, space_chunk_of_regions(space, at, end), &count);
}

/* Empty tables go, too: whoever comes next need not look through them. */
void space_forget_in_chunks(struct space *space, uint64_t at, uint64_t end)
{
    for (uint64_t next; at < end; at = next) {
        next = space_chunk(space, at, end);
        space_forget_pages(space, at, next - at);
        tables_trim(&space->tables, at, next);
        if (next < end)
            (void)pause_for_others();
    }
}

bool space_populate(struct space *space, uint64_t at, uint64_t end, bool writes)
{
    for (uint64_t count = 1; at < end; at += PAGE_BYTES, count++) {
        if (!space_reach(space, at, writes) || (count % CHUNK_PAGES == 0 && !pause_for_others()))
            return false;
    }
    return true;
}

/* Whether the pages of one stretch are right for the other: a page that is writable in one region
 * must not come into a region that has no such right, or another file. */
static bool are_alike(const struct space *space, uint64_t from, uint64_t bytes, uint64_t to)
{
    const struct region *one = regions_find(&space->regions, from);
    const struct region *other = regions_find(&space->regions, to);
    return one != NULL && one->first <= from && one->end >= from + bytes && other != NULL &&
           other->first <= to && other->end >= to + bytes && one->prot == other->prot &&
           one->shared == other->shared && one->inode == other->inode &&
           (one->inode == NULL ||
            one->offset + (from - one->first) == other->offset + (to - other->first));
}

static bool make_tables(struct space *space, uint64_t from, uint64_t bytes, uint64_t to)
{
    for (uint64_t at = from; tables_next(&space->tables, &at, from + bytes) != NULL;
         at += PAGE_BYTES) {
        if (tables_make_entry(&space->tables, at - from + to) == NULL)
            return false;
    }
    return true;
}

static bool move_pages(struct space *space, uint64_t from, uint64_t bytes, uint64_t to)
{
    tables_drop(&space->tables, to, to + bytes); /* another thread may have touched them */
    return tables_move(&space->tables, from, bytes, to);
}

static bool in_chunks(struct space *space, uint64_t from, uint64_t bytes, uint64_t to,
                      bool (*work)(struct space *, uint64_t, uint64_t, uint64_t))
{
    for (uint64_t done = 0, chunk; done < bytes; done += chunk) {
        if (done > 0)
            (void)pause_for_others();
        chunk = space_chunk(space, from + done, from + bytes) - (from + done);
        chunk = space_chunk(space, to + done, to + done + chunk) - (to + done);
        if (!are_alike(space, from + done, chunk, to + done) ||
            !work(space, from + done, chunk, to + done))
            return false;
    }
    return true;
}

/* All tables first, so that a lack of memory changes nothing. */
bool space_move(struct space *space, uint64_t from, uint64_t bytes, uint64_t to)
{
    return in_chunks(space, from, bytes, to, make_tables) &&
           in_chunks(space, from, bytes, to, move_pages);
}

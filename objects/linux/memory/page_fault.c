/* Resolves page faults in an address space (space.h): zero pages, file pages, copy-on-write. */
#include <string.h>

#include "objects/linux/cgroups/memory.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/memory/kernel_calls.h"
#include "objects/linux/memory/limits.h"
#include "objects/linux/memory/oom.h"
#include "objects/linux/memory/space_internal.h"
#include "objects/linux/memory/stack.h"
#include "objects/linux/process/usage.h"

enum outcome { DONE, REFUSED, NO_MEMORY, NO_MEMORY_FOR_FILE };

static bool is_usable(const struct space *space)
{
    return !tables_overlap(&space->tables) || kernel_allows_overlap();
}

/* So many pages from `page` on are missing, in one table and one region. */
static uint64_t count_missing(const struct region *region, uint64_t page, const uint64_t *entry)
{
    uint64_t count = 0, behind = (page | (TABLE_COVERS - 1)) + 1;
    behind = behind < region->end ? behind : region->end;
    while (count < PAGES_AHEAD && page + count * PAGE_BYTES < behind &&
           (entry[count] & ENTRY_HELD) == 0)
        count++;
    return count;
}

static enum outcome fault_in_zeros(struct space *space, const struct region *region,
                                   uint64_t *entry, uint64_t count)
{
    uint64_t frames = memcg_take_frames(&count, CHARGE_ANON);
    for (uint64_t i = 0; i < count; i++)
        tables_store(&entry[i], tables_entry_for(frames + i * PAGE_BYTES, region->prot, true));
    space->tables.held += count;
    return count == 0 ? NO_MEMORY : DONE;
}

bool space_is_beyond(const struct region *region, uint64_t address)
{
    uint64_t at = region->offset + (address - region->first);
    return at >= PAGE_UP(region->inode->size) || inode_lacks_room(region->inode, at / PAGE_BYTES);
}

/* The file's own frames. Behind its last page there is nothing. */
static enum outcome fault_in_file(struct space *space, const struct region *region, uint64_t page,
                                  uint64_t *entry, uint64_t count)
{
    uint64_t number = (region->offset + (page - region->first)) / PAGE_BYTES;
    if (space_is_beyond(region, page))
        return REFUSED;
    const struct pages *pages = &region->inode->pages;
    const bool may_be_cloned = pages->may_have_clones && pages_find(pages, number) != 0;
    if (inode_page(region->inode, number, !may_be_cloned) == 0)
        return NO_MEMORY_FOR_FILE;
    /* A page with a stale tail waits for its own fault. */
    uint64_t left = PAGE_UP(region->inode->size) / PAGE_BYTES - number - pages->has_stale_tail;
    for (uint64_t i = 0; i < count && i < left; i++) {
        uint64_t frame = inode_page(region->inode, number + i, false);
        if (frame == 0)
            continue; /* a hole is filled when somebody looks there */
        frame_share(frame);
        const bool own = region->shared && !pages_is_cloned(pages, frame);
        tables_store(&entry[i], tables_entry_for(frame, region->prot, own));
        space->tables.held++;
    }
    return DONE;
}

/* Who writes to a page that others see, too, gets one of its own. */
static enum outcome make_own(struct space *space, const struct region *region, uint64_t page,
                             uint64_t *entry)
{
    uint64_t frame = tables_frame(*entry), count = 1;
    if (region->shared && region->inode != NULL && pages_is_cloned(&region->inode->pages, frame)) {
        /* This replaces the frame in all mappings of the page, also in `entry`. */
        const uint64_t number = (region->offset + (page - region->first)) / PAGE_BYTES;
        return inode_page(region->inode, number, true) != 0 ? DONE : NO_MEMORY_FOR_FILE;
    }
    if (region->shared || !frame_is_shared(frame)) {
        tables_replace(&space->tables, page, entry, tables_entry_for(frame, region->prot, true));
        return DONE;
    }
    uint64_t copy = memcg_take_frames(&count, CHARGE_ANON);
    if (copy == 0)
        return NO_MEMORY;
    memcpy((void *)copy, (const void *)frame, PAGE_BYTES);
    tables_replace(&space->tables, page, entry, tables_entry_for(copy, region->prot, true));
    tables_forget(&space->tables, page, page + PAGE_BYTES);
    frames_release(frame, 1);
    return DONE;
}

static enum outcome bring(struct space *space, uint64_t address, unsigned wanted)
{
    struct region *region = regions_find(&space->regions, address);
    uint64_t page = address & ~(PAGE_BYTES - 1);
    if (region == NULL || (region->prot & wanted) == 0 || !is_usable(space))
        return REFUSED;
    if (region->first > page) {
        if (!stack_may_grow(space, region, regions_before(&space->regions, page), page))
            return REFUSED;
        space->bytes += region->first - page;
        regions_set_first(&space->regions, region, page);
    }
    uint64_t *entry = tables_make_entry(&space->tables, page);
    if (entry == NULL)
        return NO_MEMORY;
    uint64_t count = count_missing(region, page, entry);
    enum outcome outcome = count == 0 ? DONE
                           : region->inode == NULL
                               ? fault_in_zeros(space, region, entry, count)
                               : fault_in_file(space, region, page, entry, count);
    if (outcome == DONE && wanted == PROT_WRITE && (*entry & ENTRY_WRITABLE) == 0)
        outcome = make_own(space, region, page, entry);
    if ((region->flags & REGION_LOCKED) != 0)
        tables_set_locks(&space->tables, page, page + count * PAGE_BYTES, true);
    return outcome;
}

bool space_fault(struct space *space, uint64_t address, bool writes, bool executes)
{
    unsigned wanted = writes     ? PROT_WRITE
                      : executes ? PROT_EXEC
                                 : PROT_READ | PROT_WRITE | PROT_EXEC;
    enum outcome outcome;
    do {
        outcome = bring(space, address, wanted);
    } while ((outcome == NO_MEMORY || outcome == NO_MEMORY_FOR_FILE) &&
             oom_kill_one(space, outcome == NO_MEMORY_FOR_FILE));
    if (outcome == DONE)
        usage_note_fault();
    return outcome == DONE;
}

bool space_reach(struct space *space, uint64_t address, bool writes)
{
    const uint64_t *entry = space == NULL ? NULL : tables_entry(&space->tables, address);
    uint64_t wanted = writes ? ENTRY_PRESENT | ENTRY_WRITABLE : ENTRY_PRESENT;
    return (entry != NULL && (*entry & wanted) == wanted && is_usable(space)) ||
           (space != NULL && space_fault(space, address, writes, false));
}

bool space_holds(const struct space *space, uint64_t address)
{
    const uint64_t *entry = tables_entry(&space->tables, address);
    return entry != NULL && (*entry & ENTRY_HELD) != 0;
}

uint64_t space_force_frame(struct space *space, uint64_t address)
{
    const struct region *region = regions_find(&space->regions, address);
    const uint64_t page = address & ~(PAGE_BYTES - 1);
    if (region == NULL || bring(space, page, region->shared ? PROT_WRITE : region->prot) != DONE)
        return 0;
    uint64_t *entry = tables_entry(&space->tables, page);
    return make_own(space, region, page, entry) == DONE ? tables_frame(*entry) : 0;
}

uint64_t space_next_frame(const struct space *space, uint64_t *at, uint64_t end)
{
    const uint64_t *entry = tables_next(&space->tables, at, end);
    return entry == NULL ? 0 : tables_frame(*entry);
}

#include "objects/linux/memory/mlock.h"

#include <asm-generic/errno.h>
#include <linux/mman.h>

#include "include/abi/defects.h"
#include "objects/core/abi_calls.h"
#include "objects/core/state.h"
#include "objects/core/threads.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/memory/calls.h"
#include "objects/linux/memory/frame_locks.h"
#include "objects/linux/memory/limits.h"
#include "objects/linux/memory/pause.h"
#include "objects/linux/memory/space.h"
#include "objects/linux/memory/tables.h"
#include "objects/linux/paging/paging.h"
#include "objects/linux/paging/prefault.h"
#include "objects/linux/process/census.h"
#include "objects/linux/process/process.h"
#include "objects/linux/process/shortage.h"

/* What mlock_poll has dealt with. */
struct mlock_reports {
    uint64_t resumes; /* unused; a recorded member keeps its place */
    uint32_t failures;
    uint32_t reserved;
};

STATE_VARIABLE(struct mlock_reports, mlock_reports);

static uint64_t less(uint64_t one, uint64_t other)
{
    return one < other ? one : other;
}

/* --- Limits ----------------------------------------------------------------------------------- */

uint64_t mlock_bytes(const struct space *space, uint64_t at, uint64_t end)
{
    uint64_t bytes = 0;
    for (const struct region *region = space_region(space, at);
         region != NULL && region->first < end; region = region->next) {
        if ((region->flags & REGION_LOCKED) != 0)
            bytes +=
                (region->end < end ? region->end : end) - (region->first > at ? region->first : at);
    }
    return bytes;
}

uint64_t mlock_limit(void)
{
    return credentials_capable(credentials_current(), CAP_IPC_LOCK)
               ? UINT64_MAX
               : process_limit(process_current(), RLIMIT_MEMLOCK);
}

bool mlock_is_permitted(void)
{
    return mlock_limit() > 0;
}

static bool fits_limit(uint64_t bytes)
{
    return mlock_limit() == UINT64_MAX ||
           mlock_bytes(process_current()->space, 0, PROGRAMS_END) + bytes <= mlock_limit();
}

static uint64_t weigh_locks(const struct process *process)
{
    return process->space == NULL ? 0 : mlock_bytes(process->space, 0, PROGRAMS_END) / PAGE_BYTES;
}

static uint64_t count_locked_pages(uint32_t user)
{
    return census_sum(user, weigh_locks);
}

/* Whole ranges count, because a page fault cannot be refused. So each call scans the user's
 * regions. With an RLIMIT_MEMLOCK above one user's part, root has granted the process more. */
static bool fits_share(uint64_t bytes)
{
    const uint64_t all = paging_locked_pages_max(), frames = frame_locks_use().frames;
    if (bytes == 0 || mlock_limit() / PAGE_BYTES > shortage_share(all) / 2)
        return true;
    const uint64_t held = count_locked_pages(census_user(process_current()));
    const uint64_t used = held > frames ? held : frames;
    shortage_released(SHORTAGE_LOCKED_PAGES, used, all); /* munmap does not report it */
    return shortage_admits(SHORTAGE_LOCKED_PAGES, used, bytes / PAGE_BYTES, all,
                           count_locked_pages);
}

/* How many more frames a system call may lock. */
static uint64_t cache_room(void)
{
    const uint64_t all = paging_locked_pages_max();
    const uint64_t most = mlock_limit() == UINT64_MAX ? all - all / LOCKS_SLACK_SHARE : all / 4 * 3;
    return most - less(frame_locks_use().frames, most);
}

/* Whether a lock gives the region its own copy of each page. */
static bool is_copied(const struct region *region)
{
    return !region->shared && (region->prot & PROT_WRITE) != 0;
}

static bool is_populated(const struct region *region, unsigned locks)
{
    return (locks & REGION_LOCKS) == REGION_LOCKED && region->prot != 0;
}

/* How many frames faulting in so many absent pages would lock. `offset` counts from the region's
 * start. It stops beyond `room`. */
static uint64_t count_absent(const struct region *region, uint64_t offset, uint64_t pages,
                             uint64_t room)
{
    if (region->inode == NULL)
        return pages;
    const uint64_t first = (region->offset + offset) / PAGE_BYTES;
    const uint64_t end = less(first + pages, PAGE_UP(region->inode->size) / PAGE_BYTES);
    uint64_t count = 0;
    for (uint64_t number = first; number < end && count <= room; number++) {
        const uint64_t frame = is_copied(region) ? 0 : pages_find(&region->inode->pages, number);
        count += frame == 0 || !frame_is_locked(frame);
    }
    return count;
}

/* Likewise for setting `locks` on [at, end) of a region that exists. */
static uint64_t count_new(const struct space *space, const struct region *region, uint64_t at,
                          uint64_t end, unsigned locks, uint64_t room)
{
    const bool populates = is_populated(region, locks);
    uint64_t count = 0;
    for (; at < end && count <= room; at += PAGE_BYTES) {
        const uint64_t gap = at, *entry = tables_next(space_tables(space), &at, end);
        const uint64_t absent = (less(at, end) - gap) / PAGE_BYTES;
        if (populates)
            count += count_absent(region, gap - region->first, absent, room);
        if (entry != NULL && (*entry & ENTRY_LOCKED) == 0)
            count += (populates && is_copied(region)) || !frame_is_locked(tables_frame(*entry));
    }
    return count;
}

/* Yields. */
static bool range_fits_cache(const struct space *space, uint64_t at, uint64_t end, unsigned locks)
{
    const uint64_t room = cache_room();
    uint64_t count = 0;
    if (less(end - at, space_bytes(space)) / PAGE_BYTES <= room)
        return true;
    for (const struct region *region; at < end && count <= room &&
                                      (region = space_region(space, at)) != NULL &&
                                      region->first < end;) {
        const uint64_t first = region->first > at ? region->first : at;
        at = space_chunk(space, first, less(region->end, end));
        count += count_new(space, region, first, at, locks, room);
        pause_if_overdue();
    }
    return count <= room;
}

static bool mapping_fits_cache(const struct region *what, uint64_t bytes)
{
    const uint64_t room = cache_room(), pages = bytes / PAGE_BYTES;
    return pages <= room || count_absent(what, 0, pages, room) <= room;
}

bool mlock_admits(const struct region *what, uint64_t bytes)
{
    if ((what->flags & REGION_LOCKED) == 0)
        return true;
    return fits_limit(bytes) && fits_share(bytes) &&
           (!is_populated(what, what->flags) || mapping_fits_cache(what, bytes));
}

bool mlock_admits_file(struct inode *inode)
{
    return mapping_fits_cache(&(struct region){.inode = inode}, PAGE_UP(inode->size));
}

/* Whether a call that began at `before` has failed after all: the world's memory has run out, or
 * others have taken the cache's room while it yielded. */
static bool has_failed(struct frame_locks_use before)
{
    const struct frame_locks_use now = frame_locks_use();
    return now.failures != before.failures ||
           (now.frames > before.frames && now.frames > paging_locked_pages_max());
}

/* --- Pages ------------------------------------------------------------------------------------ */

/* Makes the locks of the range's present pages agree with their regions. Yields. */
static void update_pages(const struct space *space, uint64_t at, uint64_t end)
{
    for (const struct region *region;
         at < end && (region = space_region(space, at)) != NULL && region->first < end;) {
        const uint64_t first = region->first > at ? region->first : at;
        uint64_t tables = CHUNK_LOCKED_TABLES;
        at = tables_span(space_tables(space), first, less(region->end, end), &tables);
        tables_set_locks(space_tables(space), first, at, (region->flags & REGION_LOCKED) != 0);
        pause_if_overdue();
    }
}

bool mlock_populate(struct space *space, uint64_t at, uint64_t end)
{
    bool is_whole = true;
    for (const struct region *region;
         at < end && !process_current()->ending && (region = space_region(space, at)) != NULL;) {
        const uint64_t first = region->first > at ? region->first : at;
        const bool writes = is_copied(region);
        at = less(region->end, end);
        if (is_populated(region, region->flags)) {
            /* A copy would make the whole world wait for its original. */
            if (writes)
                prefault_fetch_memory(first, at, true);
            is_whole = space_populate(space, first, at, writes) && is_whole;
            prefault_fetch_memory(first, at, true);
        } else if (first < at && (region->flags & REGION_LOCKS) == REGION_LOCKED) {
            is_whole = false; /* PROT_NONE */
        }
        if (at < end)
            pause_if_overdue();
    }
    return is_whole;
}

void mlock_set_file(struct inode *inode, bool is_locked)
{
    inode->is_locked = is_locked;
    for (uint64_t number = 0; (number = pages_next(&inode->pages, number)) != PAGES_NONE;
         number++) {
        frame_mark_locked(pages_find(&inode->pages, number), inode->is_locked);
        if (!threads_rest) /* not in a conversion */
            pause_if_overdue();
    }
}

/* --- System calls ----------------------------------------------------------------------------- */

static int64_t change_range(struct space *space, uint64_t first, uint64_t end, unsigned locks)
{
    const struct region_change change = {.cleared = REGION_LOCKS, .set = locks};
    const int64_t error = space_change(space, first, end, change);
    update_pages(space, first, end);
    return error;
}

/* `locks` 0 unlocks. */
static int64_t set_range(uint64_t at, uint64_t bytes, unsigned locks)
{
    struct space *space = process_current()->space;
    const uint64_t first = at & ~(PAGE_BYTES - 1), end = PAGE_UP(at + bytes);
    if (end < first)
        return -EINVAL;
    if (locks == 0)
        return change_range(space, first, end, 0);
    const bool fits_cache = range_fits_cache(space, first, end, locks);
    const uint64_t new_bytes = end - first - mlock_bytes(space, first, end);
    if (!fits_limit(new_bytes))
        return -ENOMEM;
    if (!fits_cache || !fits_share(new_bytes))
        return -EAGAIN;
    const struct frame_locks_use before = frame_locks_use();
    const bool had_locks = mlock_bytes(space, first, end) > 0;
    if (change_range(space, first, end, locks) != 0 || !mlock_populate(space, first, end))
        return -ENOMEM;
    if (!has_failed(before))
        return 0;
    if (!had_locks)
        (void)change_range(space, first, end, 0);
    return -EAGAIN;
}

int64_t linux_mlock2(uint64_t at, uint64_t bytes, unsigned flags)
{
    if ((flags & ~(unsigned)MLOCK_ONFAULT) != 0)
        return -EINVAL;
    return mlock_is_permitted() ? set_range(at, bytes, flags != 0 ? REGION_LOCKS : REGION_LOCKED)
                                : -EPERM;
}

int64_t linux_mlock(uint64_t at, uint64_t bytes)
{
    return linux_mlock2(at, bytes, 0);
}

int64_t linux_munlock(uint64_t at, uint64_t bytes)
{
    return set_range(at, bytes, 0);
}

static void set_all(struct space *space, unsigned locks)
{
    uint64_t at = 0;
    for (const struct region *region; (region = space_region(space, at)) != NULL;) {
        at = region->end;
        (void)change_range(space, region->first, at, locks); /* nothing is split */
    }
}

int64_t linux_mlockall(unsigned flags)
{
    struct space *space = process_current()->space;
    const unsigned known = MCL_CURRENT | MCL_FUTURE | MCL_ONFAULT;
    const unsigned locks = (flags & MCL_ONFAULT) != 0 ? REGION_LOCKS : REGION_LOCKED;
    if (flags == 0 || flags == MCL_ONFAULT || (flags & ~known) != 0)
        return -EINVAL;
    if (!mlock_is_permitted())
        return -EPERM;
    if ((flags & MCL_CURRENT) != 0 &&
        (!range_fits_cache(space, 0, PROGRAMS_END, locks) || space_bytes(space) > mlock_limit() ||
         !fits_share(space_bytes(space) - mlock_bytes(space, 0, PROGRAMS_END))))
        return -ENOMEM;
    const unsigned future = space_future_locks(space);
    const bool had_locks = mlock_bytes(space, 0, PROGRAMS_END) > 0;
    space_set_future_locks(space, (flags & MCL_FUTURE) != 0 ? locks : 0);
    if ((flags & MCL_CURRENT) == 0)
        return 0;
    const struct frame_locks_use before = frame_locks_use();
    set_all(space, locks);
    (void)mlock_populate(space, 0, PROGRAMS_END); /* Linux ignores that, too */
    if (!has_failed(before))
        return 0;
    space_set_future_locks(space, future);
    if (!had_locks)
        set_all(space, 0);
    return -ENOMEM;
}

int64_t linux_munlockall(void)
{
    space_set_future_locks(process_current()->space, 0);
    set_all(process_current()->space, 0);
    return 0;
}

/* --- Events ----------------------------------------------------------------------------------- */

void mlock_poll(void)
{
    const uint32_t failures = frame_locks_use().failures;
    if (STATE(mlock_reports).failures == failures)
        return;
    STATE(mlock_reports).failures = failures;
    char text[] = "locked memory may leave RAM: the world was too full to record a lock; free some "
                  "space, and restart the program";
    _Static_assert(sizeof text <= ABI_REPORT_BYTES_MAX, "the kernel takes it");
    abi_log_event(ABI_CALL_REPORT, text, 0);
}

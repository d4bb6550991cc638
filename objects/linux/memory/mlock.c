#include "objects/linux/memory/mlock.h"

#include <asm-generic/errno.h>
#include <linux/mman.h>

#include "objects/linux/memory/calls.h"
#include "objects/linux/memory/pause.h"
#include "objects/linux/memory/space.h"
#include "objects/linux/memory/tables.h"
#include "objects/linux/paging/prefault.h"
#include "objects/linux/process/process.h"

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

static uint64_t limit(void)
{
    return credentials_capable(credentials_current(), CAP_IPC_LOCK)
               ? UINT64_MAX
               : process_limit(process_current(), RLIMIT_MEMLOCK);
}

bool mlock_is_permitted(void)
{
    return limit() > 0;
}

bool mlock_has_room(uint64_t bytes)
{
    return limit() == UINT64_MAX ||
           mlock_bytes(process_current()->space, 0, PROGRAMS_END) + bytes <= limit();
}

bool mlock_populate(struct space *space, uint64_t at, uint64_t end)
{
    bool is_whole = true;
    for (const struct region *region;
         at < end && !process_current()->ending && (region = space_region(space, at)) != NULL;) {
        const uint64_t first = region->first > at ? region->first : at;
        const bool writes = !region->shared && (region->prot & PROT_WRITE) != 0;
        at = region->end < end ? region->end : end;
        if ((region->flags & REGION_LOCKS) == REGION_LOCKED) {
            prefault_fetch_memory(first, at, true);
            is_whole = space_populate(space, first, at, writes) && is_whole;
        }
        if (at < end)
            pause_if_overdue();
    }
    return is_whole;
}

/* `locks` 0 unlocks. */
static int64_t set_range(uint64_t at, uint64_t bytes, unsigned locks)
{
    struct space *space = process_current()->space;
    const uint64_t first = at & ~(PAGE_BYTES - 1), end = PAGE_UP(at + bytes);
    if (end < first)
        return -EINVAL;
    if (locks != 0 && !mlock_has_room(end - first - mlock_bytes(space, first, end)))
        return -ENOMEM;
    const struct region_change change = {.cleared = REGION_LOCKS, .set = locks};
    int64_t error = space_change(space, first, end, change);
    return error != 0 || mlock_populate(space, first, end) ? error : -ENOMEM;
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
    const struct region_change change = {.cleared = REGION_LOCKS, .set = locks};
    uint64_t at = 0;
    for (const struct region *region; (region = space_region(space, at)) != NULL;) {
        at = region->end;
        (void)space_change(space, region->first, at, change); /* nothing is split */
        pause_if_overdue();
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
    if ((flags & MCL_CURRENT) != 0 && space_bytes(space) > limit())
        return -ENOMEM;
    space_set_future_locks(space, (flags & MCL_FUTURE) != 0 ? locks : 0);
    if ((flags & MCL_CURRENT) != 0) {
        set_all(space, locks);
        (void)mlock_populate(space, 0, PROGRAMS_END); /* Linux ignores that, too */
    }
    return 0;
}

int64_t linux_munlockall(void)
{
    space_set_future_locks(process_current()->space, 0);
    set_all(process_current()->space, 0);
    return 0;
}

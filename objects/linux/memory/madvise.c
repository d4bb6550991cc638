/* madvise(2) and related calls. The node decides what to evict, so most only check arguments. */
#include <asm-generic/errno.h>
#include <linux/fcntl.h>
#include <linux/mman.h>

#include "objects/linux/files/tree.h"
#include "objects/linux/memory/calls.h"
#include "objects/linux/memory/limits.h"
#include "objects/linux/memory/mlock.h"
#include "objects/linux/memory/pause.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/memory/space.h"
#include "objects/linux/memory/tables.h"
#include "objects/linux/paging/prefault.h"
#include "objects/linux/process/process.h"

/* 0; -EINVAL: it begins within a page, or ends nowhere. */
static int64_t check_range(uint64_t at, uint64_t bytes)
{
    return at % PAGE_BYTES != 0 || bytes > PROGRAMS_END || at > PROGRAMS_END - bytes ? -EINVAL : 0;
}

/* 0; -ENOMEM: something in it is not mapped. */
static int64_t check_mapped(const struct space *space, uint64_t at, uint64_t bytes)
{
    uint64_t end = at + PAGE_UP(bytes);
    const struct region *region = space_region(space, at);
    for (; at < end; region = region->next) {
        if (region == NULL || region->first > at)
            return -ENOMEM;
        at = region->end;
    }
    return 0;
}

/* What is written is the file's at once. */
int64_t linux_msync(uint64_t at, uint64_t bytes, unsigned flags)
{
    const unsigned known = MS_ASYNC | MS_INVALIDATE | MS_SYNC;
    if (at % PAGE_BYTES != 0 || (flags & ~known) != 0 ||
        (flags & (MS_ASYNC | MS_SYNC)) == (MS_ASYNC | MS_SYNC))
        return -EINVAL;
    const struct space *space = process_current()->space;
    if (check_range(at, bytes) != 0)
        return -ENOMEM;
    if ((flags & MS_INVALIDATE) != 0 && mlock_bytes(space, at, at + bytes) > 0)
        return -EBUSY;
    return check_mapped(space, at, bytes);
}

/* --- Advice ----------------------------------------------------------------------------------- */

/* Whether each region of the range is of the program's own zeros, or of a file that it can write. */
static bool is_all(const struct space *space, uint64_t at, uint64_t end, bool own)
{
    for (const struct region *region = space_region(space, at);
         region != NULL && region->first < end; region = region->next) {
        if (own ? region->inode != NULL : !region->shared || region->inode == NULL)
            return false;
    }
    return true;
}

/* The file reads as zero there from now on. Each region costs a look at all spaces. */
static int64_t remove_content(const struct space *space, uint64_t at, uint64_t end)
{
    if (!is_all(space, at, end, false))
        return -EINVAL;
    for (const struct region *region;
         at < end && (region = space_region(space, at)) != NULL && region->first < end;) {
        if (!region->shared || region->inode == NULL)
            return -EINVAL;
        if ((region->prot & PROT_WRITE) == 0)
            return -EACCES;
        if ((region->inode->seals & (F_SEAL_WRITE | F_SEAL_FUTURE_WRITE)) != 0)
            return -EPERM;
        uint64_t first = region->first > at ? region->first : at;
        at = region->end < end ? region->end : end;
        uint64_t page = (region->offset + (first - region->first)) / PAGE_BYTES;
        inode_drop_pages(region->inode, page, page + (at - first) / PAGE_BYTES);
        if (at < end && !pause_for_others())
            return -EINTR;
    }
    return 0;
}

static int64_t set_at_fork(struct space *space, uint64_t at, uint64_t end, enum at_fork at_fork)
{
    const struct region_change change = {.sets_at_fork = true, .at_fork = at_fork};
    return space_change(space, at, end, change);
}

static bool discards(int advice)
{
    return advice == MADV_DONTNEED || advice == MADV_FREE || advice == MADV_REMOVE ||
           advice == MADV_COLD || advice == MADV_PAGEOUT;
}

int64_t linux_madvise(uint64_t at, uint64_t bytes, int advice)
{
    struct space *space = process_current()->space;
    uint64_t end = at + PAGE_UP(bytes);
    if (check_range(at, bytes) != 0 || (discards(advice) && mlock_bytes(space, at, end) > 0))
        return -EINVAL;
    int64_t error = 0;
    switch (advice) {
    case MADV_NORMAL:
    case MADV_RANDOM:
    case MADV_SEQUENTIAL:
    case MADV_MERGEABLE:
    case MADV_UNMERGEABLE:
    case MADV_HUGEPAGE:
    case MADV_NOHUGEPAGE:
    case MADV_COLD:
    case MADV_PAGEOUT:
        break;
    case MADV_WILLNEED:
        prefault_fetch_memory(at, end, false);
        break;
    case MADV_DONTDUMP:
        return space_change(space, at, end, (struct region_change){.set = REGION_NO_DUMP});
    case MADV_DODUMP:
        return space_change(space, at, end, (struct region_change){.cleared = REGION_NO_DUMP});
    case MADV_DONTNEED:
    case MADV_DONTNEED_LOCKED:
        space_forget_in_chunks(space, at, end);
        break;
    case MADV_FREE:
        error = is_all(space, at, end, true) ? 0 : -EINVAL;
        break;
    case MADV_REMOVE:
        error = remove_content(space, at, end);
        break;
    case MADV_DONTFORK:
    case MADV_DOFORK:
    case MADV_WIPEONFORK:
    case MADV_KEEPONFORK:
        if (advice == MADV_WIPEONFORK && !is_all(space, at, end, true))
            return -EINVAL;
        return set_at_fork(space, at, end,
                           advice == MADV_DONTFORK     ? FORK_LEAVES_OUT
                           : advice == MADV_WIPEONFORK ? FORK_WIPES
                                                       : FORK_COPIES);
    case MADV_POPULATE_READ:
    case MADV_POPULATE_WRITE:
        error = check_mapped(space, at, bytes);
        if (error == 0)
            prefault_fetch_memory(at, end, true);
        if (error == 0 && !space_populate(space, at, end, advice == MADV_POPULATE_WRITE))
            return -EFAULT;
        return error;
    default:
        return -EINVAL;
    }
    return error != 0 ? error : check_mapped(space, at, bytes);
}

/* A byte for each page: files count as resident, but for their holes. */
int64_t linux_mincore(uint64_t at, uint64_t bytes, uint64_t user_at)
{
    const struct space *space = process_current()->space;
    if (at % PAGE_BYTES != 0)
        return -EINVAL;
    if (check_range(at, bytes) != 0 || check_mapped(space, at, bytes) != 0)
        return -ENOMEM;
    for (uint64_t end = at + PAGE_UP(bytes), count = 1; at < end; at += PAGE_BYTES, user_at++) {
        if (count++ % CHUNK_LOOKUPS == 0 && !pause_for_others())
            return -EINTR;
        const struct region *region = space_region(space, at);
        if (region == NULL || region->first > at)
            return -ENOMEM;
        const uint64_t page = (region->offset + (at - region->first)) / PAGE_BYTES;
        uint8_t is_there = space_holds(space, at) ||
                           (region->inode != NULL && pages_find(&region->inode->pages, page) != 0);
        if (!program_give(user_at, &is_there, sizeof is_there))
            return -EFAULT;
    }
    return 0;
}

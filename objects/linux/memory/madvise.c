/* Calls that say, or ask, how a program uses its memory. Nothing is ever written to a disk from
 * there, nor taken away, so most of them only check what they are told. */
#include <asm-generic/errno.h>
#include <linux/mman.h>
#include <string.h>

#include "objects/linux/entry/common.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/memory/calls.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/memory/space.h"
#include "objects/linux/memory/tables.h"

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
    return check_range(at, bytes) != 0 ? -ENOMEM
                                       : check_mapped(process_current()->space, at, bytes);
}

/* --- Advice ----------------------------------------------------------------------------------- */

/* Whether each region of the range is of the program's own zeros, or of a file that it can write. */
static bool is_all(const struct space *space, uint64_t at, uint64_t end, bool own)
{
    for (const struct region *region = space_region(space, at);
         region != NULL && region->first < end; region = region->next) {
        if (own ? region->node != NULL : !region->shared || region->node == NULL)
            return false;
    }
    return true;
}

/* The file reads as zero there from now on. */
static int64_t remove_content(const struct space *space, uint64_t at, uint64_t end)
{
    if (!is_all(space, at, end, false))
        return -EINVAL;
    for (const struct region *region = space_region(space, at);
         region != NULL && region->first < end; region = region->next) {
        if ((region->rights & PROT_WRITE) == 0)
            return -EACCES;
        uint64_t first = region->first > at ? region->first : at;
        uint64_t last = region->end < end ? region->end : end;
        uint64_t page = (region->offset + (first - region->first)) / PAGE_BYTES;
        node_drop_pages(region->node, page, page + (last - first) / PAGE_BYTES);
    }
    return 0;
}

static int64_t bring_all(struct space *space, uint64_t at, uint64_t end, bool writes)
{
    for (; at < end; at += PAGE_BYTES) {
        if (!space_reach(space, at, writes))
            return -EFAULT;
    }
    return 0;
}

int64_t linux_madvise(uint64_t at, uint64_t bytes, int advice)
{
    struct space *space = process_current()->space;
    uint64_t end = at + PAGE_UP(bytes);
    if (check_range(at, bytes) != 0)
        return -EINVAL;
    int64_t error = 0;
    switch (advice) {
    case MADV_NORMAL:
    case MADV_RANDOM:
    case MADV_SEQUENTIAL:
    case MADV_WILLNEED:
    case MADV_MERGEABLE:
    case MADV_UNMERGEABLE:
    case MADV_HUGEPAGE:
    case MADV_NOHUGEPAGE:
    case MADV_DONTDUMP:
    case MADV_DODUMP:
    case MADV_COLD:
    case MADV_PAGEOUT:
        break;
    case MADV_DONTNEED:
        space_forget_pages(space, at, bytes);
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
        return space_set_at_fork(space, at, bytes,
                                 advice == MADV_DONTFORK     ? FORK_LEAVES_OUT
                                 : advice == MADV_WIPEONFORK ? FORK_WIPES
                                                             : FORK_COPIES);
    case MADV_POPULATE_READ:
    case MADV_POPULATE_WRITE:
        error = check_mapped(space, at, bytes);
        return error != 0 ? error : bring_all(space, at, end, advice == MADV_POPULATE_WRITE);
    default:
        return -EINVAL;
    }
    return error != 0 ? error : check_mapped(space, at, bytes);
}

/* A byte for each page: files are in memory always. */
int64_t linux_mincore(uint64_t at, uint64_t bytes, uint64_t told)
{
    const struct space *space = process_current()->space;
    if (at % PAGE_BYTES != 0)
        return -EINVAL;
    if (check_range(at, bytes) != 0 || check_mapped(space, at, bytes) != 0)
        return -ENOMEM;
    for (uint64_t end = at + PAGE_UP(bytes); at < end; at += PAGE_BYTES, told++) {
        const struct region *region = space_region(space, at);
        uint8_t is_there =
            region->node != NULL ? !space_is_beyond(region, at) : space_holds(space, at);
        if (!program_give(told, &is_there, sizeof is_there))
            return -EFAULT;
    }
    return 0;
}

/* --- Locks: all memory stays where it is ------------------------------------------------------ */

static int64_t may_lock(uint64_t bytes)
{
    uint64_t most = process_limit(process_current(), RLIMIT_MEMLOCK);
    if (identity_can(identity_current(), CAP_IPC_LOCK) || bytes == 0)
        return 0;
    return most == 0 ? -EPERM : bytes > most ? -ENOMEM : 0;
}

int64_t linux_mlock2(uint64_t at, uint64_t bytes, unsigned flags)
{
    struct space *space = process_current()->space;
    uint64_t first = at & ~(PAGE_BYTES - 1);
    bytes += at - first;
    if ((flags & ~(unsigned)MLOCK_ONFAULT) != 0)
        return -EINVAL;
    if (check_range(first, bytes) != 0)
        return -ENOMEM;
    int64_t error = may_lock(bytes);
    if (error == 0)
        error = check_mapped(space, first, bytes);
    if (error != 0 || flags != 0)
        return error;
    return bring_all(space, first, first + PAGE_UP(bytes), false) == 0 ? 0 : -ENOMEM;
}

int64_t linux_mlock(uint64_t at, uint64_t bytes)
{
    return linux_mlock2(at, bytes, 0);
}

int64_t linux_munlock(uint64_t at, uint64_t bytes)
{
    uint64_t first = at & ~(PAGE_BYTES - 1);
    bytes += at - first;
    return check_range(first, bytes) != 0 ? -ENOMEM
                                          : check_mapped(process_current()->space, first, bytes);
}

int64_t linux_mlockall(unsigned flags)
{
    const unsigned known = MCL_CURRENT | MCL_FUTURE | MCL_ONFAULT;
    if (flags == 0 || flags == MCL_ONFAULT || (flags & ~known) != 0)
        return -EINVAL;
    return may_lock((flags & MCL_CURRENT) != 0 ? space_bytes(process_current()->space) : 1);
}

int64_t linux_munlockall(void)
{
    return 0;
}

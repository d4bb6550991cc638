/* mmap(2) and the other system calls that change mappings. */
#include <asm-generic/errno.h>
#include <linux/fcntl.h>
#include <linux/mman.h>
#include <linux/stat.h>

#include "include/abi/abi.h"
#include "objects/linux/entry/hooks.h"
#include "objects/linux/files/file.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/memory/calls.h"
#include "objects/linux/memory/mlock.h"
#include "objects/linux/memory/pause.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/memory/space.h"
#include "objects/linux/memory/tables.h"

#define LOW_FIRST 0x8000000ull /* for those who want an address of 32 bits */
#define ALL_RIGHTS (PROT_READ | PROT_WRITE | PROT_EXEC)
#define ZEROS 0x105 /* /dev/zero */

/* Memory that processes share has a file without a name. */
static struct inode *shared_zeros(uint64_t bytes)
{
    struct inode *inode = inode_new(S_IFREG);
    if (inode != NULL) {
        inode->ino = 0;
        inode->size = bytes;
    }
    return inode;
}

/* Rights that no mapping of the file can get. */
static unsigned refused_by(const struct file *file, bool shared)
{
    bool is_sealed =
        file->inode != NULL && (file->inode->seals & (F_SEAL_WRITE | F_SEAL_FUTURE_WRITE)) != 0;
    return (shared && (is_sealed || (file->flags & O_ACCMODE) == O_RDONLY) ? PROT_WRITE : 0u) |
           (mount_has(file->mount, ST_NOEXEC) ? PROT_EXEC : 0u);
}

static int64_t check_file(const struct file *file, unsigned protection, bool shared, uint64_t bytes,
                          uint64_t offset)
{
    uint32_t access = file->flags & O_ACCMODE;
    if ((int64_t)(offset + bytes) < 0 || (int64_t)offset < 0)
        return -EOVERFLOW;
    if (!file_allows(file, false) ||
        (shared && access == O_RDONLY && (protection & PROT_WRITE) != 0))
        return -EACCES;
    if ((protection & refused_by(file, shared)) != 0)
        return -EPERM;
    return file->kind == &file_regular || file->kind == device_of(ZEROS) ? 0 : -ENODEV;
}

/* What RLIMIT_DATA counts. */
static bool is_data(const struct region *region)
{
    return !region->shared && (region->prot & PROT_WRITE) != 0 &&
           (region->flags & REGION_GROWS_DOWN) == 0;
}

static bool fits_data_limit(const struct process *process, uint64_t bytes)
{
    /* A soft limit of 0 only stops brk(2), which Valgrind relies on. */
    const uint64_t *limits = process->rlimits[RLIMIT_DATA], most = limits[limits[0] == 0];
    if (most == UINT64_MAX)
        return true;
    for (const struct region *region = space_region(process->space, 0); region != NULL;
         region = region->next)
        bytes += is_data(region) ? region->end - region->first : 0;
    return bytes <= most;
}

/* Whether the limits allow so many more bytes of `what`: 0, -ENOMEM or -EAGAIN. */
static int64_t check_limits(const struct process *process, const struct region *what,
                            uint64_t bytes)
{
    if (bytes > PROGRAM_END)
        return -ENOMEM;
    bytes = PAGE_UP(bytes);
    if (!mlock_admits(what, bytes))
        return -EAGAIN;
    bool fits = space_bytes(process->space) + bytes <= process_limit(process, RLIMIT_AS);
    return fits && (!is_data(what) || fits_data_limit(process, bytes)) ? 0 : -ENOMEM;
}

/* No overcommit for a built-in process: a page fault without memory would lose its data. */
static bool is_promised(const struct region *what)
{
    return process_current()->is_builtin && what->inode == NULL && !what->shared &&
           (what->prot & PROT_WRITE) != 0;
}

/* At once, before others can take the frames. */
static void keep_promise(uint64_t at, uint64_t bytes)
{
    for (uint64_t i = 0; i < bytes && space_reach(process_current()->space, at + i, true);)
        i += PAGE_BYTES;
}

/* Unmaps a range, or puts `what` in its place. One that takes several pieces loses its pages first:
 * a piece can then end where a region does, and needs no memory for a split. */
static int64_t replace_range(struct space *space, uint64_t first, uint64_t end,
                             const struct region *what)
{
    const struct inode *inode = what == NULL || !what->shared ? NULL : what->inode;
    unsigned seals = inode == NULL ? 0 : inode->seals;
    if (first < end && space_chunk(space, first, end) < end)
        space_forget_in_chunks(space, first, end);
    int64_t result = 0;
    for (uint64_t at = first, next; at < end && result >= 0; at = next) {
        if (at > first)
            (void)pause_for_others();
        next = space_chunk_of_regions(space, at, end);
        if (what == NULL) {
            result = space_unmap(space, at, next - at);
        } else if (inode != NULL && inode->seals != seals) {
            result = -EPERM;
        } else {
            struct region chunk = *what;
            chunk.offset += at - first;
            result = space_map(space, at, next - at, true, &chunk);
        }
    }
    return result < 0 ? result : 0;
}

/* As space_map. The caller holds the inode: the range may have had its last reference. */
static int64_t map(struct space *space, uint64_t at, uint64_t bytes, bool fixed,
                   const struct region *what)
{
    if (!fixed || !space_may_map(space, at, PAGE_UP(bytes), what->prot))
        return space_map(space, at, bytes, fixed, what);
    int64_t error = replace_range(space, at, at + PAGE_UP(bytes), what);
    return error != 0 ? error : (int64_t)at;
}

static int64_t unmap(uint64_t at, uint64_t bytes)
{
    struct process *process = process_current();
    if (!process->is_builtin)
        return replace_range(process->space, at, at + PAGE_UP(bytes), NULL);
    uint64_t before = frames_free();
    int64_t error = space_unmap(process->space, at, bytes);
    if (frames_free() > before)
        syscall_hooks.unmapped((frames_free() - before) * PAGE_BYTES);
    return error;
}

static uint64_t find_low(const struct space *space, uint64_t bytes)
{
    uint64_t at = LOW_FIRST;
    while (at + bytes < ABI_WORLD_BASE && !space_is_free(space, at, bytes))
        at = space_region(space, at)->end;
    return at;
}

static int64_t check_flags(uint64_t at, uint64_t bytes, unsigned flags, uint64_t offset)
{
    unsigned type = flags & MAP_TYPE;
    bool fixed = (flags & (MAP_FIXED | MAP_FIXED_NOREPLACE)) != 0;
    bool is_known = type == MAP_PRIVATE || type == MAP_SHARED ||
                    (type == MAP_SHARED_VALIDATE && (flags & MAP_ANONYMOUS) == 0);
    bool is_anonymous = (flags & MAP_ANONYMOUS) != 0;
    if (bytes == 0 || offset % PAGE_BYTES != 0 || (fixed && at % PAGE_BYTES != 0) || !is_known ||
        ((flags & MAP_GROWSDOWN) != 0 && (type != MAP_PRIVATE || !is_anonymous)))
        return -EINVAL;
    if ((flags & MAP_HUGETLB) != 0) /* as on a Linux with vm.nr_hugepages = 0 */
        return is_anonymous ? -ENOMEM : -EINVAL;
    if (type == MAP_SHARED_VALIDATE && (flags & MAP_SYNC) != 0)
        return -EOPNOTSUPP;
    return (flags & MAP_LOCKED) != 0 && !mlock_is_permitted() ? -EPERM : 0;
}

static uint16_t region_flags(const struct space *space, unsigned map_flags)
{
    return (uint16_t)(space_future_locks(space) |
                      ((map_flags & MAP_LOCKED) != 0 ? REGION_LOCKED : 0) |
                      ((map_flags & MAP_GROWSDOWN) != 0 ? REGION_GROWS_DOWN : 0));
}

/* The backing inode: the file's, a new one for shared anonymous memory, or none. */
static int64_t choose_inode(struct region *what, const struct file *file, uint64_t bytes)
{
    if (what->inode == NULL && what->shared)
        what->inode = shared_zeros(bytes);
    if (file != NULL)
        what->refused = refused_by(file, what->shared);
    return what->shared && what->inode == NULL ? -ENOMEM : 0;
}

int64_t linux_mmap(uint64_t at, uint64_t bytes, unsigned protection, unsigned flags, int fd,
                   uint64_t offset)
{
    bool anonymous = (flags & MAP_ANONYMOUS) != 0;
    bool fixed = (flags & (MAP_FIXED | MAP_FIXED_NOREPLACE)) != 0;
    const struct file *file = anonymous ? NULL : file_of(fd);
    struct process *process = process_current();
    struct space *space = process->space;
    if (file == NULL && !anonymous)
        return -EBADF;
    struct region what = {.prot = protection & ALL_RIGHTS,
                          .shared = (flags & MAP_TYPE) != MAP_PRIVATE,
                          .flags = region_flags(space, flags),
                          .inode = file != NULL && file->kind == &file_regular ? file->inode : NULL,
                          .offset = anonymous ? 0 : offset};
    int64_t error = check_flags(at, bytes, flags, offset);
    if (error == 0)
        error = check_limits(process, &what, bytes);
    if (error == 0 && file != NULL)
        error = check_file(file, protection, what.shared, bytes, offset);
    if (error == 0 && (flags & MAP_FIXED_NOREPLACE) != 0 && !space_is_free(space, at, bytes))
        error = -EEXIST;
    if (error == 0)
        error = choose_inode(&what, file, bytes);
    bool promised = is_promised(&what) && (flags & (MAP_NORESERVE | MAP_STACK)) == 0;
    if (error == 0 && promised && !syscall_hooks.may_map(PAGE_UP(bytes)))
        error = -ENOMEM;
    if (error != 0)
        return error;
    if ((flags & MAP_32BIT) != 0 && !fixed)
        at = find_low(space, bytes);
    if (file != NULL && file->kind == &file_regular && (file->flags & O_NOATIME) == 0 &&
        !mount_has(file->mount, ST_RDONLY | ST_NOATIME))
        inode_note_access(file->inode);
    inode_get(what.inode);
    int64_t result = map(space, at, bytes, fixed, &what);
    inode_put(what.inode);
    if (result > 0 && promised)
        keep_promise((uint64_t)result, bytes);
    else if (result > 0 && (what.flags & REGION_LOCKS) == REGION_LOCKED)
        (void)mlock_populate(space, (uint64_t)result, (uint64_t)result + PAGE_UP(bytes));
    else if (result > 0 && (flags & MAP_POPULATE) != 0)
        (void)space_populate(space, (uint64_t)result, (uint64_t)result + bytes,
                             (protection & PROT_WRITE) != 0);
    return result;
}

int64_t linux_munmap(uint64_t at, uint64_t bytes)
{
    if (at % PAGE_BYTES != 0 || bytes == 0 || bytes > PROGRAMS_END || at > PROGRAMS_END - bytes)
        return -EINVAL;
    return unmap(at, bytes);
}

int64_t linux_mprotect(uint64_t at, uint64_t bytes, unsigned protection)
{
    const unsigned grows = PROT_GROWSDOWN | PROT_GROWSUP;
    struct space *space = process_current()->space;
    if (at % PAGE_BYTES != 0 || (protection & ~(ALL_RIGHTS | PROT_SEM | grows)) != 0 ||
        (protection & grows) == grows)
        return -EINVAL;
    if (bytes == 0)
        return 0;
    if (bytes > PROGRAMS_END || at > PROGRAMS_END - bytes)
        return -ENOMEM;
    if ((protection & grows) != 0) { /* the whole stack, which the C library asks for */
        const struct region *region = space_region(space, at);
        if (protection & PROT_GROWSUP || region == NULL || (region->flags & REGION_GROWS_DOWN) == 0)
            return region == NULL || region->first > at ? -ENOMEM : -EINVAL;
        bytes += at - region->first;
        at = region->first;
    }
    for (uint64_t end = at + PAGE_UP(bytes), next;; at = next) {
        next = space_chunk(space, at, end);
        int64_t error = space_protect(space, at, next - at, protection & ALL_RIGHTS);
        if (error != 0 || next == end)
            return error;
        (void)pause_for_others();
    }
}

/* --- Another length, another place ------------------------------------------------------------ */

struct change {
    uint64_t at, bytes, wanted, to;
    unsigned flags;
};

static int64_t check_change(const struct change *change)
{
    uint64_t at = change->at, to = change->to;
    unsigned flags = change->flags;
    bool moves = (flags & MREMAP_MAYMOVE) != 0, keeps = (flags & MREMAP_DONTUNMAP) != 0;
    if ((flags & ~(unsigned)(MREMAP_MAYMOVE | MREMAP_FIXED | MREMAP_DONTUNMAP)) != 0 ||
        at % PAGE_BYTES != 0 || change->wanted == 0 || change->wanted > PROGRAM_END ||
        (keeps && (!moves || change->bytes != change->wanted)))
        return -EINVAL;
    if ((flags & MREMAP_FIXED) == 0 && !keeps)
        return 0;
    bool overlaps = to < at + change->bytes && at < to + change->wanted;
    bool fits = to % PAGE_BYTES == 0 && to <= PROGRAM_END - change->wanted;
    return moves && fits && !overlaps ? 0 : -EINVAL;
}

static int64_t move_region(struct space *space, const struct change *change,
                           const struct region *what)
{
    bool fixed = (change->flags & MREMAP_FIXED) != 0;
    inode_get(what->inode);
    int64_t moved = map(space, fixed ? change->to : 0, change->wanted, fixed, what);
    inode_put(what->inode);
    if (moved < 0 || change->bytes == 0) /* no bytes: it is there twice from now on */
        return moved;
    uint64_t kept = change->bytes < change->wanted ? change->bytes : change->wanted;
    if (!space_move(space, change->at, kept, (uint64_t)moved)) {
        (void)replace_range(space, (uint64_t)moved, (uint64_t)moved + change->wanted, NULL);
        return -ENOMEM;
    }
    if ((change->flags & MREMAP_DONTUNMAP) == 0)
        (void)replace_range(space, change->at, change->at + change->bytes, NULL);
    else
        (void)space_change(space, change->at, change->at + change->bytes,
                           (struct region_change){.cleared = REGION_LOCKS});
    return moved;
}

int64_t linux_mremap(uint64_t at, uint64_t bytes, uint64_t wanted, unsigned flags, uint64_t to)
{
    const struct process *process = process_current();
    struct space *space = process->space;
    const struct change change = {at, PAGE_UP(bytes), PAGE_UP(wanted), to, flags};
    int64_t error = bytes > PROGRAM_END ? -EINVAL : check_change(&change);
    if (error != 0)
        return error;
    const struct region *region = space_region(space, at);
    if (region == NULL || region->first > at)
        return -EFAULT;
    struct region what = *region;
    what.offset += at - region->first;
    bool stays = (flags & (MREMAP_FIXED | MREMAP_DONTUNMAP)) == 0;
    if (change.bytes == 0 && !what.shared)
        return -EINVAL;
    if (stays && change.bytes > 0 && change.wanted <= change.bytes) {
        error = change.wanted == change.bytes
                    ? 0
                    : unmap(at + change.wanted, change.bytes - change.wanted);
        return error != 0 ? error : (int64_t)at;
    }
    const bool grows = change.wanted > change.bytes;
    if ((grows ? change.bytes : change.wanted) > region->end - at ||
        (grows && aio_is_ring(what.inode)))
        return -EFAULT;
    uint64_t more = grows ? change.wanted - change.bytes : 0;
    const uint64_t added = (flags & MREMAP_DONTUNMAP) != 0 ? change.wanted : more;
    struct region tail = what;
    tail.offset += change.wanted - added;
    error = added > 0 ? check_limits(process, &tail, added) : 0;
    if (error != 0)
        return error;
    if (more > 0 && is_promised(&what) && !syscall_hooks.may_map(more))
        return -ENOMEM;
    int64_t result = -ENOMEM;
    if (stays && change.bytes > 0 && space_is_free(space, at + change.bytes, more)) {
        what.offset += change.bytes;
        result = space_map(space, at + change.bytes, more, true, &what) < 0 ? -ENOMEM : (int64_t)at;
    } else if ((flags & MREMAP_MAYMOVE) != 0) {
        result = move_region(space, &change, &what);
    }
    if (result > 0 && is_promised(&what))
        keep_promise((uint64_t)result + change.bytes, more);
    if (result > 0 && (what.flags & REGION_LOCKED) != 0)
        (void)mlock_populate(space, (uint64_t)result, (uint64_t)result + change.wanted);
    return result;
}

int64_t linux_brk(uint64_t end)
{
    struct process *process = process_current();
    uint64_t before = PAGE_UP(process->brk), after = PAGE_UP(end);
    const struct region what = {.prot = PROT_READ | PROT_WRITE,
                                .flags = region_flags(process->space, 0)};
    if (end < process->brk_start || end > PROGRAM_END ||
        end - process->brk_start > process_limit(process, RLIMIT_DATA))
        return (int64_t)process->brk;
    if (after > before && (check_limits(process, &what, after - before) != 0 ||
                           !space_is_free(process->space, before, after - before) ||
                           (is_promised(&what) && !syscall_hooks.may_map(after - before)) ||
                           space_map(process->space, before, after - before, true, &what) < 0))
        return (int64_t)process->brk;
    if (after > before && is_promised(&what))
        keep_promise(before, after - before);
    if (after < before && unmap(after, before - after) != 0)
        return (int64_t)process->brk;
    process->brk = end;
    if ((what.flags & REGION_LOCKED) != 0)
        (void)mlock_populate(process->space, before, after);
    return (int64_t)end;
}

/* System V shared memory. A segment is an unnamed file, freed once removed and unmapped. */
#include <asm-generic/errno.h>
#include <asm/shmbuf.h>
#include <linux/ipc.h>
#include <linux/stat.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "objects/core/gates.h"
#include "objects/core/state.h"
#include "objects/linux/files/file.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/ipc/calls.h"
#include "objects/linux/ipc/keys.h"
#include "objects/linux/lib/sysctl.h"
#include "objects/linux/lib/table_use.h"
#include "objects/linux/lib/text.h"
#include "objects/linux/memory/mlock.h"
#include "objects/linux/memory/pause.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/memory/space.h"
#include "objects/linux/namespaces/pid_namespace.h"
#include "objects/linux/process/shortage.h"

/* As linux/shm.h has them, which wants more of a C library than there is. */
enum { SHM_RDONLY = 010000, SHM_RND = 020000, SHM_REMAP = 040000, SHM_EXEC = 0100000 };
enum { SHM_LOCK = 11, SHM_UNLOCK = 12, SHM_STAT = 13, SHM_INFO = 14, SHM_STAT_ANY = 15 };
enum { SHM_DEST = 01000, SHM_LOCKED = 02000, SHM_HUGETLB = 04000 };

struct segment {
    struct kern_ipc_perm perm;
    struct inode *inode; /* of which it has a use until it is removed */
    uint64_t bytes;
    int32_t creator_pid, last_process;
    uint64_t attached_s, detached_s;
    uint64_t locker; /* with SHM_LOCKED: the real user whose RLIMIT_MEMLOCK it counts against */
    uint64_t reserved[1];
};

static struct ipc_ids segments;

static void segment_end(struct inode *inode)
{
    ipc_ids_remove(&segments, inode->bound);
    shortage_released(SHORTAGE_SHARED_MEMORY, segments.count, sysctl_get(SYSCTL_SHMMNI));
    free(inode->bound);
}

KEPT(181)
static const struct file_operations segment_kind = {.mode = S_IFREG, .evict = segment_end};

static int64_t make_segment(int32_t key, uint64_t bytes, int flags)
{
    char name[16];
    (void)snprintf(name, sizeof name, "SYSV%08x", (uint32_t)key);
    struct segment *segment = (flags & SHM_HUGETLB) != 0 ? NULL : malloc(sizeof *segment);
    struct inode *inode = segment == NULL ? NULL : inode_new(S_IFREG);
    if (inode == NULL || !inode_set_target(inode, name, strlen(name))) {
        inode_release(inode);
        free(segment);
        return -ENOMEM;
    }
    inode->size = PAGE_UP(bytes);
    inode->open_count = 1;
    inode->device = &segment_kind;
    inode->bound = segment;
    *segment =
        (struct segment){.inode = inode, .bytes = bytes, .creator_pid = process_current()->id};
    return ipc_ids_add(&segments, &segment->perm, key, flags);
}

static bool fits_shmall(uint64_t pages)
{
    for (int i = 0; i < (int)segments.end; i++) {
        const struct segment *segment = ipc_ids_at(&segments, i);
        if (segment != NULL &&
            __builtin_add_overflow(pages, segment->inode->size / PAGE_BYTES, &pages))
            return false;
    }
    return pages <= sysctl_get(SYSCTL_SHMALL);
}

static uint64_t count_segments(uint32_t user)
{
    return ipc_ids_sum(&segments, user, NULL);
}

int64_t linux_shmget(int32_t key, uint64_t bytes, int flags)
{
    struct kern_ipc_perm *found;
    int64_t error = ipc_ids_find(&segments, key, flags, &found);
    if (error != 0)
        return error;
    if (found != NULL)
        return bytes > ((struct segment *)found)->bytes ? -EINVAL : found->number;
    if (!shortage_admits(SHORTAGE_SHARED_MEMORY, segments.count, 1, sysctl_get(SYSCTL_SHMMNI),
                         count_segments))
        return -ENOSPC;
    if (bytes == 0 || bytes > INT64_MAX - PAGE_BYTES || bytes > sysctl_get(SYSCTL_SHMMAX))
        return -EINVAL;
    return fits_shmall(PAGE_UP(bytes) / PAGE_BYTES) ? make_segment(key, bytes, flags) : -ENOSPC;
}

int64_t linux_shmat(int number, uint64_t at, int flags)
{
    struct segment *segment = ipc_ids_lookup(&segments, number);
    struct space *space = process_current()->space;
    if (segment == NULL)
        return -EINVAL;
    if ((flags & SHM_RND) != 0)
        at &= ~(PAGE_BYTES - 1);
    uint64_t bytes = segment->inode->size;
    bool replaces = (flags & SHM_REMAP) != 0;
    if (at % PAGE_BYTES != 0 || (at == 0 && replaces) ||
        (at != 0 && !replaces && !space_is_free(space, at, bytes)))
        return -EINVAL;
    bool writes = (flags & SHM_RDONLY) == 0, executes = (flags & SHM_EXEC) != 0;
    int64_t error = ipc_perm_check(&segment->perm, MAY_READ | (writes ? MAY_WRITE : 0u) |
                                                       (executes ? MAY_EXEC : 0u));
    if (error != 0)
        return error;
    if (!replaces && space_bytes(space) + bytes > process_limit(process_current(), RLIMIT_AS))
        return -ENOMEM;
    const struct region what = {.inode = segment->inode,
                                .shared = true,
                                .flags = (uint16_t)space_future_locks(space),
                                .refused = writes ? 0 : PROT_WRITE,
                                .prot = PROT_READ | (writes ? PROT_WRITE : 0u) |
                                        (executes ? PROT_EXEC : 0u)};
    if (!mlock_admits(&what, bytes))
        return -EAGAIN;
    inode_get(what.inode); /* SHM_REMAP may replace the last mapping of a removed segment */
    int64_t mapped = space_map(space, at, bytes, replaces, &what);
    if (mapped > 0) {
        segment->attached_s = ipc_now_s();
        segment->last_process = process_current()->id;
    }
    inode_put(what.inode);
    if (mapped > 0)
        (void)mlock_populate(space, (uint64_t)mapped, (uint64_t)mapped + bytes);
    return mapped;
}

/* Whether the region is a part of a segment that was attached at `at`. */
static bool is_attached_at(const struct region *region, uint64_t at)
{
    return region->inode != NULL && region->inode->device == &segment_kind &&
           region->first - region->offset == at;
}

/* The program may have unmapped parts, or changed their rights. */
int64_t linux_shmdt(uint64_t at)
{
    struct space *space = process_current()->space;
    const struct region *region = space_region(space, at);
    while (region != NULL && !is_attached_at(region, at))
        region = region->next;
    if (region == NULL)
        return -EINVAL;
    struct inode *inode = region->inode;
    struct segment *segment = inode->bound;
    segment->detached_s = ipc_now_s();
    segment->last_process = process_current()->id;
    inode_get(inode);
    while (region != NULL && region->first - at < inode->size) {
        const uint64_t end = region->end;
        if (region->inode == inode && is_attached_at(region, at))
            (void)space_unmap(space, region->first, end - region->first); /* nothing is split */
        pause_if_overdue();
        region = space_region(space, end);
    }
    inode_put(inode);
    return 0;
}

/* --- Control ---------------------------------------------------------------------------------- */

static uint64_t mappings_of(const struct segment *segment)
{
    return segment->inode->open_count - ((segment->perm.mode & SHM_DEST) == 0);
}

static int64_t report_segment(const struct segment *segment, uint64_t to)
{
    struct shmid64_ds reported = {.shm_segsz = segment->bytes,
                                  .shm_atime = (int64_t)segment->attached_s,
                                  .shm_dtime = (int64_t)segment->detached_s,
                                  .shm_ctime = (int64_t)segment->perm.ctime_s,
                                  .shm_cpid = pid_of(segment->creator_pid),
                                  .shm_lpid = pid_of(segment->last_process),
                                  .shm_nattch = mappings_of(segment)};
    ipc_perm_stat(&segment->perm, &reported.shm_perm);
    return program_give(to, &reported, sizeof reported) ? 0 : -EFAULT;
}

static int64_t report_of_segments(bool now, uint64_t to)
{
    const struct shminfo64 bounds = {.shmmax = sysctl_get(SYSCTL_SHMMAX),
                                     .shmmin = 1,
                                     .shmmni = sysctl_get(SYSCTL_SHMMNI),
                                     .shmseg = sysctl_get(SYSCTL_SHMMNI),
                                     .shmall = sysctl_get(SYSCTL_SHMALL)};
    struct {
        uint64_t count, pages, used_pages, of_swapping[3];
    } use = {.count = ipc_ids_count(&segments)};
    for (int i = 0; i < (int)segments.end; i++) {
        const struct segment *segment = ipc_ids_at(&segments, i);
        use.pages += segment == NULL ? 0 : segment->inode->size / PAGE_BYTES;
        use.used_pages += segment == NULL ? 0 : segment->inode->pages.count;
    }
    bool is_told =
        now ? program_give(to, &use, sizeof use) : program_give(to, &bounds, sizeof bounds);
    return is_told ? ipc_ids_last_place(&segments) : -EFAULT;
}

static void remove_segment(struct segment *segment)
{
    if ((segment->perm.mode & SHM_DEST) != 0)
        return;
    segment->perm.mode |= SHM_DEST;
    segment->perm.key = IPC_PRIVATE;
    inode_put(segment->inode);
}

void segments_remove_all(uint32_t namespace)
{
    uint64_t place = 0;
    for (struct segment *segment;
         (segment = ipc_ids_take_next(&segments, namespace, &place)) != NULL;)
        remove_segment(segment);
}

static bool may_lock(const struct segment *segment, uint32_t user)
{
    uint64_t pages = segment->inode->size / PAGE_BYTES;
    for (uint64_t place = 0; place < segments.end; place++) {
        const struct segment *other = (const struct segment *)segments.places[place];
        if (other != NULL && other->inode->is_locked && other->locker == user)
            pages += other->inode->size / PAGE_BYTES;
    }
    return pages <= mlock_limit() / PAGE_BYTES && mlock_admits_file(segment->inode);
}

static int64_t set_lock(struct segment *segment, bool is_locked)
{
    struct inode *inode = segment->inode;
    const uint32_t user = credentials_current()->uids[REAL];
    if (is_locked == inode->is_locked)
        return 0;
    if (is_locked && !may_lock(segment, user))
        return -ENOMEM;
    segment->locker = user;
    segment->perm.mode ^= SHM_LOCKED;
    inode_get(inode); /* others may remove it meanwhile */
    mlock_set_file(inode, is_locked);
    inode_put(inode);
    return 0;
}

/* Releases before 0.13 only set the flag. */
static void lock_flagged_segments(struct state_memory *memory)
{
    (void)memory;
    for (uint64_t place = 0; place < segments.end; place++) {
        const struct segment *segment = (const struct segment *)segments.places[place];
        if (segment != NULL && (segment->perm.mode & SHM_LOCKED) != 0)
            mlock_set_file(segment->inode, true);
    }
}

STATE_CONVERSION(17, locked_segments, NULL, lock_flagged_segments);

static int64_t change_segment(struct segment *segment, int command)
{
    if (command == SHM_LOCK && !mlock_is_permitted())
        return -EPERM;
    const int64_t error = ipc_perm_may_change(&segment->perm);
    if (error != 0)
        return error;
    if (command != IPC_RMID)
        return set_lock(segment, command == SHM_LOCK);
    remove_segment(segment);
    return 0;
}

int64_t linux_shmctl(int number, int command, uint64_t user_at)
{
    struct shmid64_ds wanted;
    bool by_place = command == SHM_STAT || command == SHM_STAT_ANY;
    struct segment *segment = (by_place ? ipc_ids_at : ipc_ids_lookup)(&segments, number);
    if (number >= 0 && (command == IPC_INFO || command == SHM_INFO))
        return report_of_segments(command == SHM_INFO, user_at);
    if (number >= 0 && command == IPC_SET && !program_take(&wanted, user_at, sizeof wanted))
        return -EFAULT;
    if (segment == NULL || number < 0)
        return -EINVAL;
    if (command == IPC_SET)
        return ipc_perm_set(&segment->perm, &wanted.shm_perm);
    if (command == IPC_RMID || command == SHM_LOCK || command == SHM_UNLOCK)
        return change_segment(segment, command);
    if (command != IPC_STAT && !by_place)
        return -EINVAL;
    int64_t error = command == SHM_STAT_ANY ? 0 : ipc_perm_check(&segment->perm, MAY_READ);
    if (error == 0)
        error = report_segment(segment, user_at);
    return error == 0 && by_place ? segment->perm.number : error;
}

int64_t proc_fill_segments(struct text *text, const struct inode *inode, uint64_t *next)
{
    (void)inode;
    if (*next == 0)
        text_add(text,
                 "       key      shmid perms                  size  cpid  lpid nattch   uid   gid"
                 "  cuid  cgid      atime      dtime      ctime                   rss"
                 "                  swap\n");
    for (unsigned lines = 0; lines < IPC_IDS_PART_LINES; lines++) {
        const struct segment *segment = ipc_ids_next(&segments, next);
        if (segment == NULL)
            return 0;
        const struct kern_ipc_perm *perm = &segment->perm;
        text_add(
            text,
            "%10d %10d  %4o %21lu %5d %5d  %5lu %5u %5u %5u %5u %10lu %10lu %10lu %21lu %21d\n",
            perm->key, perm->number, ipc_perm_mode(perm), segment->bytes,
            pid_of(segment->creator_pid), pid_of(segment->last_process), mappings_of(segment),
            perm->user, perm->group, perm->cuid, perm->cgid, segment->attached_s,
            segment->detached_s, perm->ctime_s,
            (uint64_t)(segment->inode->pages.count * PAGE_BYTES), 0);
    }
    return 1;
}

struct table_use table_use_shm_segments(void)
{
    return (struct table_use){segments.count, sysctl_get(SYSCTL_SHMMNI)};
}

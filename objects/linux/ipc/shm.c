/* Memory that processes share by numbers, as databases do: shmget and its like. A segment is a file
 * without a name, which ends when it is removed and nobody has it mapped. */
#include <asm-generic/errno.h>
#include <asm/shmbuf.h>
#include <linux/ipc.h>
#include <linux/stat.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "objects/core/gates.h"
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
    struct keyed keyed;
    struct node *node; /* of which it has a use until it is removed */
    uint64_t bytes;
    int32_t maker_process, last_process;
    uint64_t attached_s, detached_s;
    uint64_t reserved[2];
};

static struct keyed_table segments;

static void segment_end(struct node *node)
{
    keyed_remove(&segments, node->bound);
    shortage_released(SHORTAGE_SHARED_MEMORY, segments.count, sysctl_get(SYSCTL_SHMMNI));
    free(node->bound);
}

KEPT(181)
static const struct file_kind segment_kind = {.mode = S_IFREG, .end = segment_end};

static int64_t make_segment(int32_t key, uint64_t bytes, int flags)
{
    char name[16];
    (void)snprintf(name, sizeof name, "SYSV%08x", (uint32_t)key);
    struct segment *segment = (flags & SHM_HUGETLB) != 0 ? NULL : malloc(sizeof *segment);
    struct node *node = segment == NULL ? NULL : node_new(S_IFREG);
    if (node == NULL || !node_set_text(node, name, strlen(name))) {
        node_release(node);
        free(segment);
        return -ENOMEM;
    }
    node->bytes = PAGE_UP(bytes);
    node->opened = 1;
    node->device = &segment_kind;
    node->bound = segment;
    *segment =
        (struct segment){.node = node, .bytes = bytes, .maker_process = process_current()->id};
    return keyed_add(&segments, &segment->keyed, key, flags);
}

static bool fits_shmall(uint64_t pages)
{
    for (int i = 0; i < (int)segments.end; i++) {
        const struct segment *segment = keyed_at(&segments, i);
        if (segment != NULL &&
            __builtin_add_overflow(pages, segment->node->bytes / PAGE_BYTES, &pages))
            return false;
    }
    return pages <= sysctl_get(SYSCTL_SHMALL);
}

int64_t linux_shmget(int32_t key, uint64_t bytes, int flags)
{
    struct keyed *found;
    int64_t error = keyed_find(&segments, key, flags, &found);
    if (error != 0)
        return error;
    if (found != NULL)
        return bytes > ((struct segment *)found)->bytes ? -EINVAL : found->number;
    if (!shortage_admits(SHORTAGE_SHARED_MEMORY, segments.count, sysctl_get(SYSCTL_SHMMNI)))
        return -ENOSPC;
    if (bytes == 0 || bytes > INT64_MAX - PAGE_BYTES || bytes > sysctl_get(SYSCTL_SHMMAX))
        return -EINVAL;
    return fits_shmall(PAGE_UP(bytes) / PAGE_BYTES) ? make_segment(key, bytes, flags) : -ENOSPC;
}

int64_t linux_shmat(int number, uint64_t at, int flags)
{
    struct segment *segment = keyed_of(&segments, number);
    struct space *space = process_current()->space;
    if (segment == NULL)
        return -EINVAL;
    if ((flags & SHM_RND) != 0)
        at &= ~(PAGE_BYTES - 1);
    uint64_t bytes = segment->node->bytes;
    bool replaces = (flags & SHM_REMAP) != 0;
    if (at % PAGE_BYTES != 0 || (at == 0 && replaces) ||
        (at != 0 && !replaces && !space_is_free(space, at, bytes)))
        return -EINVAL;
    bool writes = (flags & SHM_RDONLY) == 0, executes = (flags & SHM_EXEC) != 0;
    int64_t error = keyed_may(&segment->keyed,
                              MAY_READ | (writes ? MAY_WRITE : 0u) | (executes ? MAY_EXEC : 0u));
    if (error != 0)
        return error;
    if (!replaces && space_bytes(space) + bytes > process_limit(process_current(), RLIMIT_AS))
        return -ENOMEM;
    const struct region what = {.node = segment->node,
                                .shared = true,
                                .refused = writes ? 0 : PROT_WRITE,
                                .rights = PROT_READ | (writes ? PROT_WRITE : 0u) |
                                          (executes ? PROT_EXEC : 0u)};
    what.node->opened++; /* SHM_REMAP may replace the last mapping of a removed segment */
    int64_t mapped = space_map(space, at, bytes, replaces, &what);
    if (mapped > 0) {
        segment->attached_s = keyed_now_s();
        segment->last_process = process_current()->id;
    }
    what.node->opened--;
    node_release(what.node);
    return mapped;
}

/* Whether the region is a part of a segment that was attached at `at`. */
static bool is_attached_at(const struct region *region, uint64_t at)
{
    return region->node != NULL && region->node->device == &segment_kind &&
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
    struct node *node = region->node;
    struct segment *segment = node->bound;
    segment->detached_s = keyed_now_s();
    segment->last_process = process_current()->id;
    node->opened++;
    while (region != NULL && region->first - at < node->bytes) {
        const uint64_t end = region->end;
        if (region->node == node && is_attached_at(region, at))
            (void)space_unmap(space, region->first, end - region->first); /* nothing is split */
        pause_if_overdue();
        region = space_region(space, end);
    }
    node->opened--;
    node_release(node);
    return 0;
}

/* --- Control ---------------------------------------------------------------------------------- */

static uint64_t mappings_of(const struct segment *segment)
{
    return segment->node->opened - ((segment->keyed.mode & SHM_DEST) == 0);
}

static int64_t tell_segment(const struct segment *segment, uint64_t to)
{
    struct shmid64_ds told = {.shm_segsz = segment->bytes,
                              .shm_atime = (int64_t)segment->attached_s,
                              .shm_dtime = (int64_t)segment->detached_s,
                              .shm_ctime = (int64_t)segment->keyed.changed_s,
                              .shm_cpid = pid_of(segment->maker_process),
                              .shm_lpid = pid_of(segment->last_process),
                              .shm_nattch = mappings_of(segment)};
    keyed_tell(&segment->keyed, &told.shm_perm);
    return program_give(to, &told, sizeof told) ? 0 : -EFAULT;
}

static int64_t tell_of_segments(bool now, uint64_t to)
{
    const struct shminfo64 bounds = {.shmmax = sysctl_get(SYSCTL_SHMMAX),
                                     .shmmin = 1,
                                     .shmmni = sysctl_get(SYSCTL_SHMMNI),
                                     .shmseg = sysctl_get(SYSCTL_SHMMNI),
                                     .shmall = sysctl_get(SYSCTL_SHMALL)};
    struct {
        uint64_t count, pages, used_pages, of_swapping[3];
    } use = {.count = keyed_count(&segments)};
    for (int i = 0; i < (int)segments.end; i++) {
        const struct segment *segment = keyed_at(&segments, i);
        use.pages += segment == NULL ? 0 : segment->node->bytes / PAGE_BYTES;
        use.used_pages += segment == NULL ? 0 : segment->node->pages.count;
    }
    bool is_told =
        now ? program_give(to, &use, sizeof use) : program_give(to, &bounds, sizeof bounds);
    return is_told ? keyed_last_place(&segments) : -EFAULT;
}

static void remove_segment(struct segment *segment)
{
    if ((segment->keyed.mode & SHM_DEST) != 0)
        return;
    segment->keyed.mode |= SHM_DEST;
    segment->keyed.key = IPC_PRIVATE;
    segment->node->opened--;
    node_release(segment->node);
}

void segments_remove_all(uint32_t namespace)
{
    uint64_t place = 0;
    for (struct segment *segment;
         (segment = keyed_take_next(&segments, namespace, &place)) != NULL;)
        remove_segment(segment);
}

static int64_t change_segment(struct segment *segment, int command)
{
    struct keyed *keyed = &segment->keyed;
    if (command == SHM_LOCK && !mlock_is_permitted())
        return -EPERM;
    int64_t error = keyed_may_change(keyed);
    if (error == 0 && command != IPC_RMID) {
        keyed->mode =
            (keyed->mode & ~(uint32_t)SHM_LOCKED) | (command == SHM_LOCK ? SHM_LOCKED : 0u);
    } else if (error == 0) {
        remove_segment(segment);
    }
    return error;
}

int64_t linux_shmctl(int number, int command, uint64_t told)
{
    struct shmid64_ds wanted;
    bool by_place = command == SHM_STAT || command == SHM_STAT_ANY;
    struct segment *segment = (by_place ? keyed_at : keyed_of)(&segments, number);
    if (number >= 0 && (command == IPC_INFO || command == SHM_INFO))
        return tell_of_segments(command == SHM_INFO, told);
    if (number >= 0 && command == IPC_SET && !program_take(&wanted, told, sizeof wanted))
        return -EFAULT;
    if (segment == NULL || number < 0)
        return -EINVAL;
    if (command == IPC_SET)
        return keyed_set(&segment->keyed, &wanted.shm_perm);
    if (command == IPC_RMID || command == SHM_LOCK || command == SHM_UNLOCK)
        return change_segment(segment, command);
    if (command != IPC_STAT && !by_place)
        return -EINVAL;
    int64_t error = command == SHM_STAT_ANY ? 0 : keyed_may(&segment->keyed, MAY_READ);
    if (error == 0)
        error = tell_segment(segment, told);
    return error == 0 && by_place ? segment->keyed.number : error;
}

int64_t proc_fill_segments(struct text *text, const struct node *node, uint64_t *next)
{
    (void)node;
    if (*next == 0)
        text_add(text,
                 "       key      shmid perms                  size  cpid  lpid nattch   uid   gid"
                 "  cuid  cgid      atime      dtime      ctime                   rss"
                 "                  swap\n");
    for (unsigned lines = 0; lines < KEYED_PART_LINES; lines++) {
        const struct segment *segment = keyed_next(&segments, next);
        if (segment == NULL)
            return 0;
        const struct keyed *keyed = &segment->keyed;
        text_add(
            text,
            "%10d %10d  %4o %21lu %5d %5d  %5lu %5u %5u %5u %5u %10lu %10lu %10lu %21lu %21d\n",
            keyed->key, keyed->number, keyed_mode(keyed), segment->bytes,
            pid_of(segment->maker_process), pid_of(segment->last_process), mappings_of(segment),
            keyed->user, keyed->group, keyed->maker, keyed->maker_group, segment->attached_s,
            segment->detached_s, keyed->changed_s,
            (uint64_t)(segment->node->pages.count * PAGE_BYTES), 0);
    }
    return 1;
}

struct table_use table_use_shm_segments(void)
{
    return (struct table_use){segments.count, sysctl_get(SYSCTL_SHMMNI)};
}

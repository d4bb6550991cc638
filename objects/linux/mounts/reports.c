/* statfs(2) and fstatfs(2). */
#include <asm-generic/errno.h>
#include <linux/fcntl.h>
#include <linux/magic.h>
#include <linux/stat.h>

#include "objects/core/abi_calls.h"
#include "objects/linux/files/file.h"
#include "objects/linux/files/paths.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/memory/frames.h"
#include "objects/linux/memory/limits.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/mounts/calls.h"
#include "objects/linux/mounts/options.h"
#include "objects/linux/paging/paging.h"

#define FILES_TOLD 1000000 /* where there is no bound but memory */
#define ST_VALID 0x20
#define MQUEUE_MAGIC 0x19800202

/* --- statfs ----------------------------------------------------------------------------------- */

/* As programs have it: struct statfs of Linux, whose members have other names there. */
struct file_system {
    uint64_t type, block_bytes, blocks, free_blocks, available_blocks, files, free_files, id;
    uint64_t name_bytes_max, fragment_bytes, flags, unused[4];
};

static uint64_t type_of(struct spot spot)
{
    static const uint32_t types[VOLUME_TYPES_ALL] = {
        [VOLUME_MEMORY] = TMPFS_MAGIC,           [VOLUME_PROC] = PROC_SUPER_MAGIC,
        [VOLUME_DEVICES] = TMPFS_MAGIC,          [VOLUME_SYSTEM] = SYSFS_MAGIC,
        [VOLUME_TERMINALS] = DEVPTS_SUPER_MAGIC, [VOLUME_QUEUES] = MQUEUE_MAGIC,
        [VOLUME_CGROUPS] = CGROUP2_SUPER_MAGIC};
    uint32_t mode = spot.node->mode;
    if (spot.mount == NULL && (S_ISFIFO(mode) || S_ISSOCK(mode) || (mode & S_IFMT) == 0))
        return S_ISFIFO(mode) ? PIPEFS_MAGIC : S_ISSOCK(mode) ? SOCKFS_MAGIC : ANON_INODE_FS_MAGIC;
    return types[volume_of(spot.node)->type];
}

static uint64_t left_of(uint64_t most, uint64_t used)
{
    return most > used ? most - used : 0;
}

/* The first volume is as large as the world's memory, of which programs use some. */
static void tell_room(const struct volume *volume, struct file_system *told)
{
    uint64_t pages = abi_info()->heap_bytes / PAGE_BYTES;
    uint64_t kept = (pages < FRAMES_SHARED_MAX ? pages : FRAMES_SHARED_MAX) / FRAMES_KEPT_SHARE;
    uint64_t free = left_of(frames_free(), kept);
    told->blocks = volume == mount_first()->volume ? pages
                   : volume->pages_max != 0        ? volume->pages_max
                                                   : volume->pages + free;
    told->free_blocks = volume->pages_max != 0 ? left_of(volume->pages_max, volume->pages) : free;
    told->available_blocks = told->free_blocks < free ? told->free_blocks : free;
    if (volume == mount_first()->volume && volume->pages_max == 0 && !paging_world_fits()) {
        /* As on a disk, what is set aside is neither used nor available. */
        told->blocks = abi_info()->memory_bytes / PAGE_BYTES;
        told->free_blocks = told->blocks - frames_used();
    }
    told->files = volume->nodes_max != 0 ? volume->nodes_max : volume->nodes + FILES_TOLD;
    told->free_files = left_of(told->files, volume->nodes);
}

static int64_t tell_system(struct spot spot, uint64_t to)
{
    const struct volume *volume = volume_of(spot.node);
    struct file_system told = {.type = type_of(spot),
                               .block_bytes = PAGE_BYTES,
                               .fragment_bytes = PAGE_BYTES,
                               .id = volume->number,
                               .name_bytes_max = NAME_BYTES_MAX,
                               .flags = ST_VALID};
    if (spot.mount != NULL)
        told.flags |= spot.mount->flags | (volume->read_only ? ST_RDONLY : 0u);
    if (told.type == TMPFS_MAGIC)
        tell_room(volume, &told);
    return program_give(to, &told, sizeof told) ? 0 : -EFAULT;
}

int64_t linux_statfs(uint64_t path, uint64_t to)
{
    struct place place;
    int64_t error = path_find(AT_FDCWD, path, true, &place);
    return error != 0 ? error : tell_system(place_spot(&place), to);
}

int64_t linux_fstatfs(int number, uint64_t to)
{
    struct spot spot;
    int64_t error = file_spot(file_or_path_of(number), &spot);
    return error != 0 ? error : tell_system(spot, to);
}

/* statfs(2) and fstatfs(2). */
#include <asm-generic/errno.h>
#include <linux/fcntl.h>
#include <linux/magic.h>
#include <linux/stat.h>

#include "objects/core/abi_calls.h"
#include "objects/linux/files/file.h"
#include "objects/linux/files/paths.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/memory/budget.h"
#include "objects/linux/memory/frames.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/mounts/calls.h"
#include "objects/linux/mounts/options.h"
#include "objects/linux/paging/paging.h"

#define FILES_REPORTED 1000000 /* where there is no bound but memory */
#define ST_VALID 0x20
#define MQUEUE_MAGIC 0x19800202

/* --- statfs ----------------------------------------------------------------------------------- */

/* As programs have it: struct statfs of Linux, whose members have other names there. */
struct file_system {
    uint64_t type, block_bytes, blocks, free_blocks, available_blocks, files, free_files, id;
    uint64_t name_bytes_max, fragment_bytes, flags, unused[4];
};

static uint64_t type_of(struct path location)
{
    static const uint32_t types[VOLUME_TYPES_ALL] = {
        [VOLUME_MEMORY] = TMPFS_MAGIC,           [VOLUME_PROC] = PROC_SUPER_MAGIC,
        [VOLUME_DEVICES] = TMPFS_MAGIC,          [VOLUME_SYSTEM] = SYSFS_MAGIC,
        [VOLUME_TERMINALS] = DEVPTS_SUPER_MAGIC, [VOLUME_QUEUES] = MQUEUE_MAGIC,
        [VOLUME_CGROUPS] = CGROUP2_SUPER_MAGIC};
    uint32_t mode = location.inode->mode;
    if (location.mount == NULL && (S_ISFIFO(mode) || S_ISSOCK(mode) || (mode & S_IFMT) == 0))
        return S_ISFIFO(mode) ? PIPEFS_MAGIC : S_ISSOCK(mode) ? SOCKFS_MAGIC : ANON_INODE_FS_MAGIC;
    return types[volume_of(location.inode)->type];
}

static uint64_t left_of(uint64_t most, uint64_t used)
{
    return most > used ? most - used : 0;
}

/* The first volume is as large as the world's memory, of which programs use some. */
static void report_room(const struct volume *volume, struct file_system *reported)
{
    uint64_t pages = abi_info()->heap_bytes / PAGE_BYTES;
    uint64_t free = frames_available();
    reported->blocks = volume == mount_first()->volume ? pages
                       : volume->pages_max != 0        ? volume->pages_max
                                                       : volume->pages + free;
    reported->free_blocks =
        volume->pages_max != 0 ? left_of(volume->pages_max, volume->pages) : free;
    reported->available_blocks = reported->free_blocks < free ? reported->free_blocks : free;
    if (volume == mount_first()->volume && volume->pages_max == 0 &&
        (!paging_world_fits() || budget_has_promise())) {
        /* As on a disk, what is set aside is neither used nor available. */
        reported->blocks = abi_info()->memory_bytes / PAGE_BYTES;
        reported->free_blocks = reported->blocks - frames_used();
    }
    reported->files =
        volume->inodes_max != 0 ? volume->inodes_max : volume->inodes + FILES_REPORTED;
    reported->free_files = left_of(reported->files, volume->inodes);
}

static int64_t report_system(struct path location, uint64_t to)
{
    const struct volume *volume = volume_of(location.inode);
    struct file_system reported = {.type = type_of(location),
                                   .block_bytes = PAGE_BYTES,
                                   .fragment_bytes = PAGE_BYTES,
                                   .id = volume->number,
                                   .name_bytes_max = NAME_BYTES_MAX,
                                   .flags = ST_VALID};
    if (location.mount != NULL)
        reported.flags |= location.mount->flags | (volume->read_only ? ST_RDONLY : 0u);
    if (reported.type == TMPFS_MAGIC)
        report_room(volume, &reported);
    return program_give(to, &reported, sizeof reported) ? 0 : -EFAULT;
}

int64_t linux_statfs(uint64_t path, uint64_t to)
{
    struct path_lookup lookup;
    int64_t error = path_find(AT_FDCWD, path, true, &lookup);
    return error != 0 ? error : report_system(lookup_location(&lookup), to);
}

int64_t linux_fstatfs(int fd, uint64_t to)
{
    struct path location;
    int64_t error = file_location(file_or_path_of(fd), &location);
    return error != 0 ? error : report_system(location, to);
}

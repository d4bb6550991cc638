#include "objects/linux/files/ficlone.h"

#include <asm-generic/errno.h>
#include <linux/fcntl.h>
#include <linux/fs.h>
#include <linux/stat.h>

#include "objects/linux/events/inotify.h"
#include "objects/linux/files/file.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/memory/frames.h"
#include "objects/linux/memory/pause.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/memory/rmap.h"
#include "objects/linux/mounts/volume.h"
#include "objects/linux/paging/paging.h"

static uint64_t less(uint64_t one, uint64_t other)
{
    return one < other ? one : other;
}

/* --- Checks, in the order of Linux ------------------------------------------------------------ */

/* NULL: a pipe, a socket, a memfd or the like. */
static const struct volume *volume_of_file(const struct file *file)
{
    return file->mount == NULL || file->inode == NULL ? NULL : volume_of(file->inode);
}

static int64_t check_files(const struct file *target, const struct file *source)
{
    if (source == NULL)
        return -EBADF;
    if (volume_of_file(target) != volume_of_file(source))
        return -EXDEV;
    if (target->kind == &file_directory || source->kind == &file_directory)
        return -EISDIR;
    if (!S_ISREG(target->kind->mode) || !S_ISREG(source->kind->mode))
        return -EINVAL;
    if (!file_allows(source, false) || !file_allows(target, true) ||
        (target->flags & O_APPEND) != 0)
        return -EBADF;
    const bool is_supported = target->kind == &file_regular && source->kind == &file_regular &&
                              volume_of_file(target) == volume_of_type(VOLUME_MEMORY);
    return is_supported ? 0 : -EOPNOTSUPP;
}

/* Returns the bytes to clone, or a negative error number. */
static int64_t check_range(const struct inode *target, const struct inode *source,
                           struct file_clone_range range)
{
    const uint64_t from = range.src_offset, to = range.dest_offset;
    if (from > source->size || range.src_length > source->size - from ||
        to > INT64_MAX - range.src_length)
        return -EINVAL;
    const uint64_t bytes = range.src_length != 0 ? range.src_length : source->size - from;
    if (bytes == 0)
        return 0;
    if (from % PAGE_BYTES != 0 || to % PAGE_BYTES != 0)
        return -EINVAL;
    const uint64_t allowed = file_limit_write(to, bytes);
    if (allowed < bytes)
        return allowed == 0 ? -EFBIG : -EINVAL;
    if (bytes % PAGE_BYTES != 0 && (from + bytes < source->size || to + bytes < target->size))
        return -EINVAL;
    return source == target && from < to + bytes && to < from + bytes ? -EINVAL : (int64_t)bytes;
}

/* --- Cloning ---------------------------------------------------------------------------------- */

static bool is_mapped(const struct inode *inode, uint64_t first, uint64_t count)
{
    for (uint64_t number = first; number < first + count; number++) {
        const uint64_t frame = pages_find(&inode->pages, number);
        if (frame != 0 && pages_mapping_count(&inode->pages, frame) > 0)
            return true;
    }
    return false;
}

/* All in pages. Returns how many are cloned: fewer if memory ends. */
static uint64_t clone_pages(struct inode *target, uint64_t to, struct inode *source, uint64_t from,
                            uint64_t count)
{
    if (is_mapped(source, from, count))
        rmap_protect(source, from, from + count);
    if (is_mapped(target, to, count))
        rmap_unmap(target, to, to + count);
    uint64_t done = 0;
    while (done < count) {
        const uint64_t data = less(pages_next(&source->pages, from + done) - from, count);
        if (data > done) {
            pages_drop(&target->pages, to + done, to + data);
            done = data;
        } else if (pages_clone(&target->pages, to + done, &source->pages, from + done)) {
            done++;
        } else {
            break;
        }
    }
    return done;
}

/* Skips the holes that both files begin with, and clones one piece. Returns the bytes of both, or a
 * negative error number. */
static int64_t clone_chunk(struct inode *target, uint64_t to, struct inode *source, uint64_t from,
                           uint64_t bytes)
{
    if (bytes % PAGE_BYTES != 0 && to + bytes < target->size)
        return -EINVAL; /* another task has changed a size */
    if (to >= target->size && !inode_clear_tail(target))
        return -ENOSPC;
    const uint64_t to_page = to / PAGE_BYTES, from_page = from / PAGE_BYTES;
    const uint64_t all = PAGE_UP(bytes) / PAGE_BYTES;
    const uint64_t holes = less(all, less(pages_next(&source->pages, from_page) - from_page,
                                          pages_next(&target->pages, to_page) - to_page));
    const uint64_t count = clone_pages(target, to_page + holes, source, from_page + holes,
                                       less(all - holes, CLONE_CHUNK_PAGES));
    bytes = less(bytes, (holes + count) * PAGE_BYTES);
    if (bytes == 0)
        return -ENOSPC;
    if (to + bytes >= target->size) {
        target->size = to + bytes;
        target->pages.has_stale_tail = bytes % PAGE_BYTES != 0;
    }
    file_note_write(target);
    return (int64_t)bytes;
}

/* It ends early if another task shrinks the source. */
static int64_t clone_range(struct inode *target, uint64_t to, struct inode *source, uint64_t from,
                           uint64_t bytes)
{
    uint64_t done = 0;
    int64_t chunk = 0;
    while (done < bytes && from + done < source->size) {
        const uint64_t free_before = frames_free();
        chunk = clone_chunk(target, to + done, source, from + done,
                            less(bytes, source->size - from) - done);
        if (chunk < 0)
            break;
        done += (uint64_t)chunk;
        if (done == bytes || done % PAGE_BYTES != 0)
            break;
        /* For the node, a discarded page is a written one. */
        if (frames_free() > free_before)
            (void)paging_admit_writes(frames_free() - free_before);
        pause_if_overdue();
    }
    if (done > 0) {
        inotify_notify(source, IN_ACCESS);
        inotify_notify(target, IN_MODIFY);
    }
    return chunk < 0 ? chunk : 0;
}

int64_t ficlone_ioctl(struct file *target, uint32_t request, uint64_t argument)
{
    struct file_clone_range range = {.src_fd = (int)argument};
    if (request == FICLONERANGE && !program_take(&range, argument, sizeof range))
        return -EFAULT;
    struct file *source = file_of((int)range.src_fd);
    const int64_t error = check_files(target, source);
    const int64_t bytes = error != 0 ? error : check_range(target->inode, source->inode, range);
    if (bytes <= 0)
        return bytes;
    file_hold(target);
    file_hold(source);
    return clone_range(target->inode, range.dest_offset, source->inode, range.src_offset,
                       (uint64_t)bytes);
}

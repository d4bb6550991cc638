/* I/O on regular files, and system calls that take file offsets. */
#include <asm-generic/errno.h>
#include <asm/ioctls.h>
#include <asm/signal.h>
#include <linux/fadvise.h>
#include <linux/falloc.h>
#include <linux/fcntl.h>
#include <linux/fs.h>
#include <linux/stat.h>
#include <string.h>

#include "objects/core/gates.h"
#include "objects/linux/cgroups/memory.h"
#include "objects/linux/events/inotify.h"
#include "objects/linux/files/calls.h"
#include "objects/linux/files/dropping.h"
#include "objects/linux/files/file.h"
#include "objects/linux/files/kmsg.h"
#include "objects/linux/files/leases.h"
#include "objects/linux/files/paths.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/files/uses.h"
#include "objects/linux/files/xattr.h"
#include "objects/linux/memory/frames.h"
#include "objects/linux/memory/oom.h"
#include "objects/linux/memory/pause.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/mounts/volume.h"
#include "objects/linux/paging/prefault.h"

#define NO_WRITING (F_SEAL_WRITE | F_SEAL_FUTURE_WRITE)

/* --- As a file ---------------------------------------------------------------------------------- */

static int64_t regular_read(struct file *file, void *buffer, size_t bytes)
{
    size_t got = inode_read(file->inode, file->position, buffer, bytes);
    if (got > 0 && (file->flags & O_NOATIME) == 0 &&
        !mount_has(file->mount, ST_RDONLY | ST_NOATIME))
        inode_note_access(file->inode);
    file->position += got;
    return (int64_t)got;
}

/* A file may become so long, by its process's limit; who tries more gets a signal. */
static size_t fit(uint64_t position, size_t bytes, bool whole)
{
    uint64_t most = process_limit(process_current(), RLIMIT_FSIZE);
    most = most < INT64_MAX ? most : INT64_MAX;
    if (position < most && (!whole || bytes <= most - position))
        return bytes < most - position ? bytes : (size_t)(most - position);
    signal_send(process_current(), task_current(), SIGXFSZ);
    return 0;
}

size_t file_limit_write(uint64_t position, size_t bytes)
{
    return fit(position, bytes, false);
}

void file_note_write(struct inode *inode)
{
    if (inode->xattrs != NULL)
        (void)attributes_drop(&inode->xattrs, XATTR_NAME_CAPS);
    if ((inode->mode & (S_ISUID | S_ISGID)) != 0 &&
        !credentials_capable(credentials_current(), CAP_FSETID))
        inode->mode &= ~(uint32_t)(S_ISUID | ((inode->mode & S_IXGRP) != 0 ? S_ISGID : 0));
    inode_touch(inode);
}

static int64_t regular_write(struct file *file, const void *data, size_t bytes)
{
    struct inode *inode = file->inode;
    if (bytes == 0)
        return 0;
    if ((file->flags & O_APPEND) != 0)
        file->position = inode->size;
    bytes = file_limit_write(file->position, bytes);
    if (bytes == 0)
        return -EFBIG;
    if ((inode->seals & F_SEAL_GROW) != 0 && file->position + bytes > inode->size) {
        uint64_t end = inode->size & ~(PAGE_BYTES - 1); /* Linux goes page by page */
        bytes = file->position < end ? end - file->position : 0;
    }
    if ((inode->seals & NO_WRITING) != 0 || bytes == 0)
        return -EPERM;
    size_t done = inode_write(inode, file->position, data, bytes);
    while (done == 0 && memcg_counts(inode) && oom_kill_within(memcg_find_full(), NULL))
        done = inode_write(inode, file->position, data, bytes);
    if (done == 0)
        return -ENOSPC;
    file_note_write(inode);
    file->position += done;
    return (int64_t)done;
}

static int64_t regular_control(struct file *file, uint64_t request, uint64_t argument)
{
    if ((uint32_t)request == FIONREAD)
        return ioctl_put_int(argument, (int32_t)(file->inode->size - file->position));
    return (uint32_t)request == FIGETBSZ ? ioctl_put_int(argument, PAGE_BYTES) : -ENOTTY;
}

KEPT(130)
const struct file_operations file_regular = {.seeks = true,
                                             .mode = S_IFREG | 0644,
                                             .read = regular_read,
                                             .tolerates_races = true,
                                             .write = regular_write,
                                             .ioctl = regular_control};

static int64_t directory_read(struct file *file, void *buffer, size_t bytes)
{
    (void)file, (void)buffer, (void)bytes;
    return -EISDIR;
}

KEPT(131)
const struct file_operations file_directory = {
    .seeks = true, .mode = S_IFDIR | 0755, .read = directory_read};

static struct file *with_content(int fd)
{
    struct file *file = file_of(fd);
    return file != NULL && file->kind == &file_regular ? file : NULL;
}

/* --- Elsewhere than at the file's own position --------------------------------------------------- */

static int64_t check_at(const struct file *file, uint64_t position, bool writes)
{
    if ((int64_t)position < 0)
        return -EINVAL;
    if (file == NULL)
        return -EBADF;
    if (!file->kind->seeks)
        return -ESPIPE;
    if (!file_allows(file, writes))
        return -EBADF;
    bool can = writes ? file->kind->write != NULL : file->kind->read != NULL;
    return can ? 0 : -EINVAL;
}

/* What has positions never lets wait. */
static int64_t move_chunk_at(struct file *file, uint64_t at, size_t bytes, uint64_t position,
                             bool writes)
{
    if (!writes && file->kind == &file_regular) { /* no more of the buffer comes than is needed */
        uint64_t left = position < file->inode->size ? file->inode->size - position : 0;
        bytes = bytes < left ? bytes : left;
    }
    size_t reached = bytes;
    struct file elsewhere = *file;
    elsewhere.position = position;
    const void *from = writes ? program_read(at, &reached) : NULL;
    void *to = writes ? NULL : program_write(at, &reached);
    if (reached == 0 && bytes > 0)
        return -EFAULT;
    if (writes && !file->kind->tolerates_races)
        programs_stop_writing(from, reached);
    int64_t moved = writes ? file->kind->write(&elsewhere, from, reached)
                           : file->kind->read(&elsewhere, to, reached);
    if (moved > 0 && file->inode != NULL)
        inotify_notify(file->inode, writes ? IN_MODIFY : IN_ACCESS);
    return moved;
}

static int64_t move_at(struct file *file, uint64_t at, size_t bytes, uint64_t position, bool writes)
{
    if (!program_could_have(at, bytes))
        return -EFAULT;
    if ((int64_t)(position + bytes) < 0)
        return -EINVAL;
    bytes = bytes < CALL_BYTES_MAX ? bytes : CALL_BYTES_MAX;
    for (size_t done = 0;;) {
        size_t chunk = bytes - done < READ_CHUNK_BYTES ? bytes - done : READ_CHUNK_BYTES;
        int64_t moved = move_chunk_at(file, at + done, chunk, position + done, writes);
        if (moved < 0)
            return done > 0 ? (int64_t)done : moved;
        done += (size_t)moved;
        if ((size_t)moved < chunk || done == bytes || !file_pause(file, done, chunk) ||
            prefault_chunk(file, position + done, at + done, bytes - done, writes) == -EIO)
            return (int64_t)done;
    }
}

int64_t linux_pread64(int fd, uint64_t to, size_t bytes, uint64_t position)
{
    struct file *file = file_of(fd);
    int64_t error = check_at(file, position, false);
    return error != 0 ? error : move_at(file, to, bytes, position, false);
}

int64_t linux_pwrite64(int fd, uint64_t from, size_t bytes, uint64_t position)
{
    struct file *file = file_of(fd);
    int64_t error = check_at(file, position, true);
    return error != 0 ? error : move_at(file, from, bytes, position, true);
}

/* One piece after the other; a short one is the last. */
static int64_t each_at(int fd, uint64_t list, int count, uint64_t position, bool writes)
{
    struct user_iovec *iovecs;
    struct file *file = file_of(fd);
    int64_t error = check_at(file, position, writes), done = 0;
    if (error == 0)
        error = iovecs_import(list, count, &iovecs);
    if (error != 0)
        return error;
    for (int i = 0; i < count; i++) {
        if (iovecs[i].bytes == 0)
            continue;
        int64_t moved =
            move_at(file, iovecs[i].base, iovecs[i].bytes, position + (uint64_t)done, writes);
        if (moved < 0)
            return done > 0 ? done : moved;
        done += moved;
        if ((size_t)moved < iovecs[i].bytes || !file_pause(file, (size_t)done, (size_t)moved))
            break;
    }
    return done;
}

int64_t linux_preadv(int fd, uint64_t iovecs, int count, uint64_t position)
{
    return each_at(fd, iovecs, count, position, false);
}

int64_t linux_pwritev(int fd, uint64_t iovecs, int count, uint64_t position)
{
    return each_at(fd, iovecs, count, position, true);
}

/* The first three ask for nothing that files in memory lack. */
#define KNOWN_FLAGS (RWF_HIPRI | RWF_DSYNC | RWF_SYNC | RWF_NOWAIT | RWF_APPEND)

/* Position -1: the file's own. */
int64_t linux_preadv2(int fd, uint64_t iovecs, int count, int64_t position, uint64_t high,
                      int flags)
{
    (void)high;
    if ((flags & ~KNOWN_FLAGS) != 0)
        return -EOPNOTSUPP;
    task_current()->record.must_not_wait = (flags & RWF_NOWAIT) != 0;
    return position == -1 ? linux_readv(fd, iovecs, count)
                          : linux_preadv(fd, iovecs, count, (uint64_t)position);
}

int64_t linux_pwritev2(int fd, uint64_t iovecs, int count, int64_t position, uint64_t high,
                       int flags)
{
    (void)high;
    if ((flags & ~KNOWN_FLAGS) != 0)
        return -EOPNOTSUPP;
    task_current()->record.must_not_wait = (flags & RWF_NOWAIT) != 0;
    struct file *file = (flags & RWF_APPEND) != 0 ? with_content(fd) : NULL;
    if (file != NULL && position == -1)
        file->position = file->inode->size;
    else if (file != NULL && position >= 0)
        position = (int64_t)file->inode->size;
    return position == -1 ? linux_writev(fd, iovecs, count)
                          : linux_pwritev(fd, iovecs, count, (uint64_t)position);
}

/* --- Positions ---------------------------------------------------------------------------------- */

/* A file without holes, as most are, needs no search. */
static uint64_t find_hole(struct file *file, uint64_t number)
{
    const struct pages *pages = &file->inode->pages;
    if (number < pages->count && pages_next(pages, pages->count) == PAGES_NONE)
        return pages->count;
    file_hold(file);
    while (pages_find(pages, number) != 0) {
        if (++number % DROP_CHUNK_PAGES == 0)
            pause_if_overdue();
    }
    return number;
}

/* The next byte from `offset` on that stands in a page, or in none; the end counts for a hole. */
static int64_t find_change(struct file *file, uint64_t offset, bool data)
{
    const struct inode *inode = file->inode;
    if (inode == NULL || (int64_t)offset < 0 || offset >= inode->size)
        return -ENXIO;
    if (file->kind != &file_regular)
        return (int64_t)(data ? offset : inode->size);
    uint64_t number = offset / PAGE_BYTES;
    number = data ? pages_next(&inode->pages, number) : find_hole(file, number);
    if (number > inode->size / PAGE_BYTES)
        return data ? -ENXIO : (int64_t)inode->size;
    uint64_t found = number * PAGE_BYTES;
    found = found < offset ? offset : found;
    if (found < inode->size)
        return (int64_t)found;
    return data ? -ENXIO : (int64_t)inode->size;
}

int64_t linux_lseek(int fd, int64_t offset, int from)
{
    struct file *file = file_of(fd);
    if (file != NULL && (from < 0 || from > SEEK_HOLE))
        return -EINVAL;
    if (file != NULL && file->kind == &file_kmsg)
        return kmsg_seek(file, offset, from);
    if (file == NULL || !file->kind->seeks)
        return file == NULL ? -EBADF : (file->kind->mode & S_IFMT) == 0 ? 0 : -ESPIPE;
    if (S_ISCHR(file->kind->mode)) /* /dev/null and its like stay where they are */
        return 0;
    if (from == SEEK_DATA || from == SEEK_HOLE) {
        offset = find_change(file, (uint64_t)offset, from == SEEK_DATA);
        if (offset < 0)
            return offset;
        from = SEEK_SET;
    }
    int64_t end = file->inode == NULL ? 0 : (int64_t)file->inode->size;
    int64_t base = from == SEEK_SET ? 0 : from == SEEK_CUR ? (int64_t)file->position : end;
    if (from > (file->kind->has_no_end ? SEEK_CUR : SEEK_END) ||
        __builtin_add_overflow(base, offset, &base) || base < 0)
        return -EINVAL;
    file->position = (uint64_t)base;
    return base;
}

/* --- Lengths ------------------------------------------------------------------------------------ */

int64_t file_truncate(struct inode *inode, uint64_t bytes)
{
    if (bytes > inode->size && fit(inode->size, bytes - inode->size, true) == 0)
        return -EFBIG;
    if (bytes != inode->size &&
        (inode->seals & (bytes > inode->size ? F_SEAL_GROW : F_SEAL_SHRINK)) != 0)
        return -EPERM;
    if (!inode_resize(inode, bytes))
        return -ENOSPC;
    file_note_write(inode);
    inotify_notify(inode, IN_MODIFY | FILE_ITSELF);
    return 0;
}

/* Nothing is left to do in pieces for a length of 0. */
static int64_t truncate_in_chunks(struct inode *inode, uint64_t bytes)
{
    inode_get(inode); /* others may remove it meanwhile */
    if (bytes > 0)
        dropping_shrink(inode, bytes);
    const int64_t result = file_truncate(inode, bytes);
    inode_put(inode);
    return result;
}

static int64_t try_truncate(uint64_t path, uint64_t bytes)
{
    struct path_lookup lookup;
    if ((int64_t)bytes < 0)
        return -EINVAL;
    int64_t error = path_find(AT_FDCWD, path, true, &lookup);
    if (error == 0 && !S_ISREG(lookup.inode->mode))
        return S_ISDIR(lookup.inode->mode) ? -EISDIR : -EINVAL;
    if (error == 0)
        error = mount_may_write(lookup.mount);
    if (error == 0)
        error = credentials_permit(credentials_current(), lookup.inode, MAY_WRITE);
    if (error == 0 && lookup.inode->exec_count > 0)
        error = -ETXTBSY;
    if (error == 0 && lookup.inode->generator != 0)
        return 0;
    if (error == 0 && lookup.inode->device != NULL)
        error = -EINVAL;
    if (error == 0)
        error = leases_break(lookup.inode, true, true);
    return error != 0 ? error : truncate_in_chunks(lookup.inode, bytes);
}

int64_t linux_truncate(uint64_t path, uint64_t bytes)
{
    int64_t result = LEASE_RETRY;
    while (result == LEASE_RETRY)
        result = try_truncate(path, bytes);
    return result;
}

int64_t linux_ftruncate(int fd, uint64_t bytes)
{
    const struct file *file = with_content(fd);
    if (file == NULL || (int64_t)bytes < 0 || !file_allows(file, true))
        return file_of(fd) == NULL && (int64_t)bytes >= 0 ? -EBADF : -EINVAL;
    return truncate_in_chunks(file->inode, bytes);
}

/* Pages for all of it, so that writing there does not fail later. What is known not to fit takes
 * none; if memory ends all the same, those behind the file's end are given back. */
static int64_t reserve(struct inode *inode, uint64_t first, uint64_t end)
{
    uint64_t number = first / PAGE_BYTES, after = PAGE_UP(end) / PAGE_BYTES, lacks = after - number;
    uint64_t copies = 0;
    for (uint64_t at = pages_next(&inode->pages, number); at < after;
         at = pages_next(&inode->pages, at + 1)) {
        if (inode->pages.may_have_clones)
            copies += pages_is_cloned(&inode->pages, pages_find(&inode->pages, at));
        if (--lacks % DROP_CHUNK_PAGES == 0)
            pause_if_overdue();
    }
    const struct volume *volume = volume_of(inode);
    if (lacks + copies > frames_available_to_caller(!inode_is_memory(inode)) ||
        (lacks > 0 && volume->pages_max != 0 && volume->pages + lacks > volume->pages_max))
        return -ENOSPC;
    const uint64_t lowest = number;
    while (number < after && inode_page(inode, number, true) != 0) {
        /* Each copy may search all mappings. */
        if (++number % DROP_CHUNK_PAGES == 0 || inode->pages.may_have_clones)
            pause_if_overdue();
    }
    uint64_t own = PAGE_UP(inode->size) / PAGE_BYTES, from = lowest > own ? lowest : own;
    for (uint64_t last = number; number < after && from < last;) {
        const uint64_t chunk = last - from < DROP_CHUNK_PAGES ? last - from : DROP_CHUNK_PAGES;
        inode_drop_pages(inode, last - chunk, last);
        last -= chunk;
        pause_if_overdue();
        own = PAGE_UP(inode->size) / PAGE_BYTES; /* others may have written meanwhile */
        from = from > own ? from : own;
    }
    return number < after ? -ENOSPC : 0;
}

/* Of the pages that are there. False: there is no memory to copy a cloned one. */
static bool zero(struct inode *inode, uint64_t first, uint64_t end)
{
    for (uint64_t at = first, next; at < end; at = next) {
        next = PAGE_UP(at + 1) < end ? PAGE_UP(at + 1) : end;
        if (pages_find(&inode->pages, at / PAGE_BYTES) != 0) {
            const uint64_t frame = inode_page(inode, at / PAGE_BYTES, true);
            if (frame == 0)
                return false;
            memset((char *)frame + at % PAGE_BYTES, 0, next - at);
        }
        if (next < end)
            pause_if_overdue();
    }
    return true;
}

/* Reads as zeros from now on, and its whole pages are given back. False: as for `zero`. */
static bool punch(struct inode *inode, uint64_t first, uint64_t end)
{
    uint64_t from = PAGE_UP(first), to = end & ~(PAGE_BYTES - 1);
    if (!zero(inode, first, from < end ? from : end) || (from <= to && !zero(inode, to, end)))
        return false;
    if (from < to) {
        dropping_punch(inode, from / PAGE_BYTES, to / PAGE_BYTES);
        inode_drop_pages(inode, from / PAGE_BYTES, to / PAGE_BYTES);
    }
    return true;
}

static int64_t check_allocation(const struct file *file, int mode, int64_t offset, int64_t bytes)
{
    int how = mode & ~FALLOC_FL_KEEP_SIZE;
    if (file == NULL)
        return -EBADF;
    if (offset < 0 || bytes <= 0)
        return -EINVAL;
    if (how != 0 && how != FALLOC_FL_ZERO_RANGE &&
        mode != (FALLOC_FL_KEEP_SIZE | FALLOC_FL_PUNCH_HOLE))
        return -EOPNOTSUPP;
    if (!file_allows(file, true))
        return -EBADF;
    if (file->kind != &file_regular)
        return file->kind == &file_pipe ? -ESPIPE : -ENODEV;
    return bytes > INT64_MAX - offset ? -EFBIG : 0;
}

int64_t linux_fallocate(int fd, int mode, int64_t offset, int64_t bytes)
{
    struct file *file = file_of(fd);
    int64_t error = check_allocation(file, mode, offset, bytes);
    if (error != 0)
        return error;
    file_hold(file);
    struct inode *inode = file->inode;
    uint64_t first = (uint64_t)offset, end = first + (uint64_t)bytes;
    bool punches = (mode & FALLOC_FL_PUNCH_HOLE) != 0, zeroes = (mode & FALLOC_FL_ZERO_RANGE) != 0;
    bool is_beyond = !punches && end > inode->size;
    bool grows = is_beyond && (mode & FALLOC_FL_KEEP_SIZE) == 0;
    if (grows && fit(inode->size, end - inode->size, true) == 0)
        return -EFBIG;
    if ((inode->seals & ((punches || zeroes ? NO_WRITING : 0) | (is_beyond ? F_SEAL_GROW : 0))) !=
        0)
        return -EPERM;
    error = punches ? 0 : reserve(inode, first, end);
    if (error != 0)
        return error;
    bool is_done = punches ? punch(inode, first, end) : !zeroes || zero(inode, first, end);
    if (grows && end > inode->size && (inode->seals & F_SEAL_GROW) == 0) /* others may have run */
        is_done = is_done && inode_resize(inode, end);
    file_note_write(inode);
    inotify_notify(inode, IN_MODIFY);
    return is_done ? 0 : -ENOSPC;
}

/* --- Seals: what nobody can do with a memfd any more --------------------------------------------- */

int64_t file_control_seals(const struct file *file, bool adds, uint32_t seals)
{
    struct inode *inode = file->inode;
    if (adds && !file_allows(file, true))
        return -EPERM;
    if (file->kind != &file_regular ||
        (adds &&
         (seals & ~(uint32_t)(F_SEAL_SEAL | F_SEAL_SHRINK | F_SEAL_GROW | NO_WRITING)) != 0))
        return -EINVAL;
    uint32_t has = inode->takes_seals ? inode->seals : F_SEAL_SEAL;
    if (!adds || (has & F_SEAL_SEAL) != 0)
        return adds ? -EPERM : (int64_t)has;
    if ((seals & ~has & F_SEAL_WRITE) != 0 && uses_map_to_write(inode))
        return -EBUSY;
    inode->seals |= (uint16_t)seals;
    return 0;
}

/* --- Advice ----------------------------------------------------------------------------------- */

int64_t linux_fadvise64(int fd, int64_t offset, int64_t bytes, int advice)
{
    struct file *file = file_of(fd);
    if (file == NULL)
        return -EBADF;
    if (file->kind == &file_pipe)
        return -ESPIPE;
    if (advice == POSIX_FADV_WILLNEED && bytes >= 0)
        prefault_fetch_file(file, (uint64_t)offset, bytes == 0 ? UINT64_MAX : (uint64_t)bytes);
    return bytes < 0 || advice < 0 || advice > POSIX_FADV_NOREUSE ? -EINVAL : 0;
}

int64_t linux_readahead(int fd, int64_t offset, int64_t bytes)
{
    struct file *file = file_of(fd);
    if (file == NULL || !file_allows(file, false))
        return -EBADF;
    return file->kind != &file_regular ? -EINVAL
                                       : linux_fadvise64(fd, offset, bytes, POSIX_FADV_WILLNEED);
}

int64_t linux_sync_file_range(int fd, int64_t offset, int64_t bytes, unsigned flags)
{
    const struct file *file = file_of(fd);
    if (file == NULL)
        return -EBADF;
    int64_t end;
    if (offset < 0 || bytes < 0 || __builtin_add_overflow(offset, bytes, &end) ||
        (flags & ~(unsigned)SYNC_FILE_RANGE_WRITE_AND_WAIT) != 0)
        return -EINVAL;
    return file->kind->seeks ? 0 : -ESPIPE;
}

/* Files with content, and calls that know of positions in them. */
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
    size_t got = node_read(file->node, file->position, buffer, bytes);
    if (got > 0 && (file->flags & O_NOATIME) == 0 &&
        !mount_has(file->mount, ST_RDONLY | ST_NOATIME))
        node_note_access(file->node);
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

void file_note_write(struct node *node)
{
    if (node->attributes != NULL)
        (void)attributes_drop(&node->attributes, XATTR_NAME_CAPS);
    if ((node->mode & (S_ISUID | S_ISGID)) != 0 && !identity_can(identity_current(), CAP_FSETID))
        node->mode &= ~(uint32_t)(S_ISUID | ((node->mode & S_IXGRP) != 0 ? S_ISGID : 0));
    node_touch(node);
}

static int64_t regular_write(struct file *file, const void *data, size_t bytes)
{
    struct node *node = file->node;
    if (bytes == 0)
        return 0;
    if ((file->flags & O_APPEND) != 0)
        file->position = node->bytes;
    bytes = file_limit_write(file->position, bytes);
    if (bytes == 0)
        return -EFBIG;
    if ((node->seals & F_SEAL_GROW) != 0 && file->position + bytes > node->bytes) {
        uint64_t end = node->bytes & ~(PAGE_BYTES - 1); /* Linux goes page by page */
        bytes = file->position < end ? end - file->position : 0;
    }
    if ((node->seals & NO_WRITING) != 0 || bytes == 0)
        return -EPERM;
    size_t done = node_write(node, file->position, data, bytes);
    while (done == 0 && memcg_counts(node) && oom_kill_within(memcg_find_full(), NULL))
        done = node_write(node, file->position, data, bytes);
    if (done == 0)
        return -ENOSPC;
    file_note_write(node);
    file->position += done;
    return (int64_t)done;
}

static int64_t regular_control(struct file *file, uint64_t request, uint64_t argument)
{
    if ((uint32_t)request == FIONREAD)
        return control_tell(argument, (int32_t)(file->node->bytes - file->position));
    return (uint32_t)request == FIGETBSZ ? control_tell(argument, PAGE_BYTES) : -ENOTTY;
}

KEPT(130)
const struct file_kind file_regular = {.seeks = true,
                                       .mode = S_IFREG | 0644,
                                       .read = regular_read,
                                       .write = regular_write,
                                       .control = regular_control};

static int64_t folder_read(struct file *file, void *buffer, size_t bytes)
{
    (void)file, (void)buffer, (void)bytes;
    return -EISDIR;
}

KEPT(131)
const struct file_kind file_folder = {.seeks = true, .mode = S_IFDIR | 0755, .read = folder_read};

static struct file *with_content(int number)
{
    struct file *file = file_of(number);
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
static int64_t move_piece_at(struct file *file, uint64_t at, size_t bytes, uint64_t position,
                             bool writes)
{
    if (!writes && file->kind == &file_regular) { /* no more of the buffer comes than is needed */
        uint64_t left = position < file->node->bytes ? file->node->bytes - position : 0;
        bytes = bytes < left ? bytes : left;
    }
    size_t reached = bytes;
    struct file elsewhere = *file;
    elsewhere.position = position;
    const void *from = writes ? program_read(at, &reached) : NULL;
    void *to = writes ? NULL : program_write(at, &reached);
    if (reached == 0 && bytes > 0)
        return -EFAULT;
    int64_t moved = writes ? file->kind->write(&elsewhere, from, reached)
                           : file->kind->read(&elsewhere, to, reached);
    if (moved > 0 && file->node != NULL)
        inotify_notify(file->node, writes ? IN_MODIFY : IN_ACCESS);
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
        size_t piece = bytes - done < READ_PIECE_BYTES ? bytes - done : READ_PIECE_BYTES;
        int64_t moved = move_piece_at(file, at + done, piece, position + done, writes);
        if (moved < 0)
            return done > 0 ? (int64_t)done : moved;
        done += (size_t)moved;
        if ((size_t)moved < piece || done == bytes || !file_pause(file, done, piece) ||
            prefault_piece(file, position + done, at + done, bytes - done, writes) == -EIO)
            return (int64_t)done;
    }
}

int64_t linux_pread64(int number, uint64_t to, size_t bytes, uint64_t position)
{
    struct file *file = file_of(number);
    int64_t error = check_at(file, position, false);
    return error != 0 ? error : move_at(file, to, bytes, position, false);
}

int64_t linux_pwrite64(int number, uint64_t from, size_t bytes, uint64_t position)
{
    struct file *file = file_of(number);
    int64_t error = check_at(file, position, true);
    return error != 0 ? error : move_at(file, from, bytes, position, true);
}

/* One piece after the other; a short one is the last. */
static int64_t each_at(int number, uint64_t list, int count, uint64_t position, bool writes)
{
    struct piece *pieces;
    struct file *file = file_of(number);
    int64_t error = check_at(file, position, writes), done = 0;
    if (error == 0)
        error = pieces_take(list, count, &pieces);
    if (error != 0)
        return error;
    for (int i = 0; i < count; i++) {
        if (pieces[i].bytes == 0)
            continue;
        int64_t moved =
            move_at(file, pieces[i].at, pieces[i].bytes, position + (uint64_t)done, writes);
        if (moved < 0)
            return done > 0 ? done : moved;
        done += moved;
        if ((size_t)moved < pieces[i].bytes || !file_pause(file, (size_t)done, (size_t)moved))
            break;
    }
    return done;
}

int64_t linux_preadv(int number, uint64_t pieces, int count, uint64_t position)
{
    return each_at(number, pieces, count, position, false);
}

int64_t linux_pwritev(int number, uint64_t pieces, int count, uint64_t position)
{
    return each_at(number, pieces, count, position, true);
}

/* The first three ask for nothing that files in memory lack. */
#define KNOWN_FLAGS (RWF_HIPRI | RWF_DSYNC | RWF_SYNC | RWF_NOWAIT | RWF_APPEND)

/* Position -1: the file's own. */
int64_t linux_preadv2(int number, uint64_t pieces, int count, int64_t position, uint64_t high,
                      int flags)
{
    (void)high;
    if ((flags & ~KNOWN_FLAGS) != 0)
        return -EOPNOTSUPP;
    task_current()->record.must_not_wait = (flags & RWF_NOWAIT) != 0;
    return position == -1 ? linux_readv(number, pieces, count)
                          : linux_preadv(number, pieces, count, (uint64_t)position);
}

int64_t linux_pwritev2(int number, uint64_t pieces, int count, int64_t position, uint64_t high,
                       int flags)
{
    (void)high;
    if ((flags & ~KNOWN_FLAGS) != 0)
        return -EOPNOTSUPP;
    task_current()->record.must_not_wait = (flags & RWF_NOWAIT) != 0;
    struct file *file = (flags & RWF_APPEND) != 0 ? with_content(number) : NULL;
    if (file != NULL && position == -1)
        file->position = file->node->bytes;
    else if (file != NULL && position >= 0)
        position = (int64_t)file->node->bytes;
    return position == -1 ? linux_writev(number, pieces, count)
                          : linux_pwritev(number, pieces, count, (uint64_t)position);
}

/* --- Positions ---------------------------------------------------------------------------------- */

/* A file without holes, as most are, needs no search. */
static uint64_t find_hole(struct file *file, uint64_t number)
{
    const struct pages *pages = &file->node->pages;
    if (number < pages->count && pages_next(pages, pages->count) == PAGES_NONE)
        return pages->count;
    file_hold(file);
    while (pages_find(pages, number) != 0) {
        if (++number % DROP_PIECE_PAGES == 0)
            pause_if_overdue();
    }
    return number;
}

/* The next byte from `offset` on that stands in a page, or in none; the end counts for a hole. */
static int64_t find_change(struct file *file, uint64_t offset, bool data)
{
    const struct node *node = file->node;
    if (node == NULL || (int64_t)offset < 0 || offset >= node->bytes)
        return -ENXIO;
    if (file->kind != &file_regular)
        return (int64_t)(data ? offset : node->bytes);
    uint64_t number = offset / PAGE_BYTES;
    number = data ? pages_next(&node->pages, number) : find_hole(file, number);
    if (number > node->bytes / PAGE_BYTES)
        return data ? -ENXIO : (int64_t)node->bytes;
    uint64_t found = number * PAGE_BYTES;
    found = found < offset ? offset : found;
    if (found < node->bytes)
        return (int64_t)found;
    return data ? -ENXIO : (int64_t)node->bytes;
}

int64_t linux_lseek(int number, int64_t offset, int from)
{
    struct file *file = file_of(number);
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
    int64_t end = file->node == NULL ? 0 : (int64_t)file->node->bytes;
    int64_t base = from == SEEK_SET ? 0 : from == SEEK_CUR ? (int64_t)file->position : end;
    if (from > (file->kind->has_no_end ? SEEK_CUR : SEEK_END) ||
        __builtin_add_overflow(base, offset, &base) || base < 0)
        return -EINVAL;
    file->position = (uint64_t)base;
    return base;
}

/* --- Lengths ------------------------------------------------------------------------------------ */

int64_t file_set_bytes(struct node *node, uint64_t bytes)
{
    if (bytes > node->bytes && fit(node->bytes, bytes - node->bytes, true) == 0)
        return -EFBIG;
    if (bytes != node->bytes &&
        (node->seals & (bytes > node->bytes ? F_SEAL_GROW : F_SEAL_SHRINK)) != 0)
        return -EPERM;
    if (!node_resize(node, bytes))
        return -ENOSPC;
    file_note_write(node);
    inotify_notify(node, IN_MODIFY | FILE_ITSELF);
    return 0;
}

/* Nothing is left to do in pieces for a length of 0. */
static int64_t truncate_in_pieces(struct node *node, uint64_t bytes)
{
    node->opened++; /* others may remove it meanwhile */
    if (bytes > 0)
        dropping_shrink(node, bytes);
    const int64_t result = file_set_bytes(node, bytes);
    node->opened--;
    node_release(node);
    return result;
}

static int64_t try_truncate(uint64_t path, uint64_t bytes)
{
    struct place place;
    if ((int64_t)bytes < 0)
        return -EINVAL;
    int64_t error = path_find(AT_FDCWD, path, true, &place);
    if (error == 0 && !S_ISREG(place.node->mode))
        return S_ISDIR(place.node->mode) ? -EISDIR : -EINVAL;
    if (error == 0)
        error = mount_may_write(place.mount);
    if (error == 0)
        error = identity_may(identity_current(), place.node, MAY_WRITE);
    if (error == 0 && place.node->runners > 0)
        error = -ETXTBSY;
    if (error == 0 && place.node->made != 0)
        return 0;
    if (error == 0 && place.node->device != NULL)
        error = -EINVAL;
    if (error == 0)
        error = leases_break(place.node, true, true);
    return error != 0 ? error : truncate_in_pieces(place.node, bytes);
}

int64_t linux_truncate(uint64_t path, uint64_t bytes)
{
    int64_t result = LEASE_RETRY;
    while (result == LEASE_RETRY)
        result = try_truncate(path, bytes);
    return result;
}

int64_t linux_ftruncate(int number, uint64_t bytes)
{
    const struct file *file = with_content(number);
    if (file == NULL || (int64_t)bytes < 0 || !file_allows(file, true))
        return file_of(number) == NULL && (int64_t)bytes >= 0 ? -EBADF : -EINVAL;
    return truncate_in_pieces(file->node, bytes);
}

/* Pages for all of it, so that writing there does not fail later. What is known not to fit takes
 * none; if memory ends all the same, those behind the file's end are given back. */
static int64_t reserve(struct node *node, uint64_t first, uint64_t end)
{
    uint64_t number = first / PAGE_BYTES, after = PAGE_UP(end) / PAGE_BYTES, lacks = after - number;
    uint64_t copies = 0;
    for (uint64_t at = pages_next(&node->pages, number); at < after;
         at = pages_next(&node->pages, at + 1)) {
        if (node->pages.may_have_clones)
            copies += pages_is_cloned(&node->pages, pages_find(&node->pages, at));
        if (--lacks % DROP_PIECE_PAGES == 0)
            pause_if_overdue();
    }
    const struct volume *volume = volume_of(node);
    if (lacks + copies > frames_free() ||
        (lacks > 0 && volume->pages_max != 0 && volume->pages + lacks > volume->pages_max))
        return -ENOSPC;
    const uint64_t lowest = number;
    while (number < after && node_page(node, number, true) != 0) {
        /* Each copy may search all mappings. */
        if (++number % DROP_PIECE_PAGES == 0 || node->pages.may_have_clones)
            pause_if_overdue();
    }
    uint64_t own = PAGE_UP(node->bytes) / PAGE_BYTES, from = lowest > own ? lowest : own;
    for (uint64_t last = number; number < after && from < last;) {
        const uint64_t piece = last - from < DROP_PIECE_PAGES ? last - from : DROP_PIECE_PAGES;
        node_drop_pages(node, last - piece, last);
        last -= piece;
        pause_if_overdue();
        own = PAGE_UP(node->bytes) / PAGE_BYTES; /* others may have written meanwhile */
        from = from > own ? from : own;
    }
    return number < after ? -ENOSPC : 0;
}

/* Of the pages that are there. False: there is no memory to copy a cloned one. */
static bool zero(struct node *node, uint64_t first, uint64_t end)
{
    for (uint64_t at = first, next; at < end; at = next) {
        next = PAGE_UP(at + 1) < end ? PAGE_UP(at + 1) : end;
        if (pages_find(&node->pages, at / PAGE_BYTES) != 0) {
            const uint64_t frame = node_page(node, at / PAGE_BYTES, true);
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
static bool punch(struct node *node, uint64_t first, uint64_t end)
{
    uint64_t from = PAGE_UP(first), to = end & ~(PAGE_BYTES - 1);
    if (!zero(node, first, from < end ? from : end) || (from <= to && !zero(node, to, end)))
        return false;
    if (from < to) {
        dropping_punch(node, from / PAGE_BYTES, to / PAGE_BYTES);
        node_drop_pages(node, from / PAGE_BYTES, to / PAGE_BYTES);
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

int64_t linux_fallocate(int number, int mode, int64_t offset, int64_t bytes)
{
    struct file *file = file_of(number);
    int64_t error = check_allocation(file, mode, offset, bytes);
    if (error != 0)
        return error;
    file_hold(file);
    struct node *node = file->node;
    uint64_t first = (uint64_t)offset, end = first + (uint64_t)bytes;
    bool punches = (mode & FALLOC_FL_PUNCH_HOLE) != 0, zeroes = (mode & FALLOC_FL_ZERO_RANGE) != 0;
    bool is_beyond = !punches && end > node->bytes;
    bool grows = is_beyond && (mode & FALLOC_FL_KEEP_SIZE) == 0;
    if (grows && fit(node->bytes, end - node->bytes, true) == 0)
        return -EFBIG;
    if ((node->seals & ((punches || zeroes ? NO_WRITING : 0) | (is_beyond ? F_SEAL_GROW : 0))) != 0)
        return -EPERM;
    error = punches ? 0 : reserve(node, first, end);
    if (error != 0)
        return error;
    bool is_done = punches ? punch(node, first, end) : !zeroes || zero(node, first, end);
    if (grows && end > node->bytes && (node->seals & F_SEAL_GROW) == 0) /* others may have run */
        is_done = is_done && node_resize(node, end);
    file_note_write(node);
    inotify_notify(node, IN_MODIFY);
    return is_done ? 0 : -ENOSPC;
}

/* --- Seals: what nobody can do with a memfd any more --------------------------------------------- */

int64_t file_control_seals(const struct file *file, bool adds, uint32_t seals)
{
    struct node *node = file->node;
    if (adds && !file_allows(file, true))
        return -EPERM;
    if (file->kind != &file_regular ||
        (adds &&
         (seals & ~(uint32_t)(F_SEAL_SEAL | F_SEAL_SHRINK | F_SEAL_GROW | NO_WRITING)) != 0))
        return -EINVAL;
    uint32_t has = node->takes_seals ? node->seals : F_SEAL_SEAL;
    if (!adds || (has & F_SEAL_SEAL) != 0)
        return adds ? -EPERM : (int64_t)has;
    if ((seals & ~has & F_SEAL_WRITE) != 0 && uses_map_to_write(node))
        return -EBUSY;
    node->seals |= (uint16_t)seals;
    return 0;
}

/* --- Advice ----------------------------------------------------------------------------------- */

int64_t linux_fadvise64(int number, int64_t offset, int64_t bytes, int advice)
{
    struct file *file = file_of(number);
    if (file == NULL)
        return -EBADF;
    if (file->kind == &file_pipe)
        return -ESPIPE;
    if (advice == POSIX_FADV_WILLNEED && bytes >= 0)
        prefault_fetch_file(file, (uint64_t)offset, bytes == 0 ? UINT64_MAX : (uint64_t)bytes);
    return bytes < 0 || advice < 0 || advice > POSIX_FADV_NOREUSE ? -EINVAL : 0;
}

int64_t linux_readahead(int number, int64_t offset, int64_t bytes)
{
    struct file *file = file_of(number);
    if (file == NULL || !file_allows(file, false))
        return -EBADF;
    return file->kind != &file_regular
               ? -EINVAL
               : linux_fadvise64(number, offset, bytes, POSIX_FADV_WILLNEED);
}

int64_t linux_sync_file_range(int number, int64_t offset, int64_t bytes, unsigned flags)
{
    const struct file *file = file_of(number);
    if (file == NULL)
        return -EBADF;
    int64_t end;
    if (offset < 0 || bytes < 0 || __builtin_add_overflow(offset, bytes, &end) ||
        (flags & ~(unsigned)SYNC_FILE_RANGE_WRITE_AND_WAIT) != 0)
        return -EINVAL;
    return file->kind->seeks ? 0 : -ESPIPE;
}

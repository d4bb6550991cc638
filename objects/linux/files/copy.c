/* sendfile(2) and copy_file_range(2). */
#include <asm-generic/errno.h>
#include <linux/fcntl.h>

#include "objects/linux/events/inotify.h"
#include "objects/linux/files/calls.h"
#include "objects/linux/files/file.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/paging/prefault.h"

#define COPIED_AT_ONCE 65536u /* what a pipe takes */

/* Of a file that is copied to its own end, what was just written is read next: the same bytes again
 * and again. Returns how many there are now, as many as are wanted. */
static size_t repeat(char *chunk, size_t got, size_t wanted)
{
    for (size_t at = got; at < wanted; at++)
        chunk[at] = chunk[at - got];
    return wanted;
}

/* At `position`, which others must not see as the file's. A file with content never waits. */
static int64_t write_at(struct file *target, uint64_t position, const char *chunk, size_t bytes)
{
    uint64_t before = target->position;
    target->position = position;
    int64_t written = file_write_own(target, chunk, bytes);
    target->position = before;
    return written;
}

static int64_t prefault(struct file *target, uint64_t to, struct file *source, uint64_t from,
                        size_t bytes)
{
    const uint64_t left = from < source->inode->size ? source->inode->size - from : 0;
    const int64_t error = prefault_chunk(target, to, 0, bytes < left ? bytes : left, true);
    return error != 0 ? error : prefault_chunk(source, from, 0, bytes, false);
}

/* In pieces, until the source's end or a short one. The target waits as it does for a write; both
 * stay until the call ends, whoever closes them. `to_position` NULL: the target's own. */
static int64_t copy(struct file *target, const uint64_t *to_position, struct file *source,
                    uint64_t position, size_t bytes)
{
    file_hold(source);
    file_hold(target);
    bytes = bytes < CALL_BYTES_MAX ? bytes : CALL_BYTES_MAX;
    char *chunk = task_scratch(COPIED_AT_ONCE);
    size_t done = 0;
    int64_t moved = chunk == NULL ? -ENOMEM : 1;
    while (moved > 0 && done < bytes) {
        size_t left = bytes - done, wanted = left < COPIED_AT_ONCE ? left : COPIED_AT_ONCE;
        moved = prefault(target, to_position != NULL ? *to_position + done : target->position,
                         source, position + done, wanted);
        if (moved == -EIO || (moved != 0 && done > 0))
            break;
        size_t got = inode_read(source->inode, position + done, chunk, wanted);
        uint64_t to = to_position != NULL ? *to_position + done : target->position;
        if (got > 0 && source->inode == target->inode && to == position + done + got &&
            (target->flags & O_APPEND) == 0)
            got = repeat(chunk, got, wanted);
        moved = got == 0              ? 0
                : to_position != NULL ? write_at(target, to, chunk, got)
                                      : file_write_own(target, chunk, got);
        done += moved > 0 ? (size_t)moved : 0;
        moved = moved == (int64_t)got ? moved : moved < 0 ? moved : 0;
        if (moved > 0 && !file_pause(target, done, got))
            break;
    }
    /* This includes what the call wrote before a live update restarted it. */
    const int64_t written = (int64_t)task_current()->record.done;
    if (written > 0)
        inotify_notify(source->inode, IN_ACCESS);
    return moved < 0 ? task_part(written, moved) : written;
}

/* Reads the starting offset from user memory, or uses the file's own. */
static int64_t take_position(uint64_t at, const struct file *file, uint64_t *position)
{
    *position = file->position;
    if (at != 0 && !program_take(position, at, sizeof *position))
        return -EFAULT;
    return (int64_t)*position < 0 ? -EINVAL : 0;
}

/* Stores the final offset. The call returns its byte count even if this fails. */
static void give_position(uint64_t at, struct file *file, uint64_t position)
{
    if (at != 0)
        (void)program_give(at, &position, sizeof position);
    else
        file->position = position;
}

int64_t linux_sendfile(int to, int from, uint64_t offset, size_t bytes)
{
    struct file *source = file_of(from), *target = file_of(to);
    if (target == NULL || source == NULL || !file_allows(target, true) ||
        !file_allows(source, false))
        return -EBADF;
    uint64_t position;
    int64_t error = take_position(offset, source, &position);
    if (error != 0)
        return error;
    if (source->kind != &file_regular || (target->flags & O_APPEND) != 0 || (int64_t)bytes < 0 ||
        (int64_t)(position + bytes) < 0)
        return -EINVAL;
    int64_t sent = copy(target, NULL, source, position, bytes);
    if (sent > 0)
        give_position(offset, source, position + (uint64_t)sent);
    return sent;
}

int64_t linux_copy_file_range(int from, uint64_t from_at, int to, uint64_t to_at, size_t bytes,
                              unsigned flags)
{
    struct file *source = file_of(from), *target = file_of(to);
    if (source == NULL || target == NULL)
        return -EBADF;
    if (flags != 0)
        return -EINVAL;
    if (source->kind == &file_directory || target->kind == &file_directory)
        return -EISDIR;
    if (source->kind != &file_regular || target->kind != &file_regular)
        return -EINVAL;
    if (!file_allows(source, false) || !file_allows(target, true) ||
        (target->flags & O_APPEND) != 0)
        return -EBADF;
    uint64_t first, position;
    int64_t error = take_position(from_at, source, &first);
    if (error == 0)
        error = take_position(to_at, target, &position);
    if (error != 0)
        return error;
    if (first + bytes < first || position + bytes < position)
        return -EOVERFLOW;
    if (position == INT64_MAX)
        return -EFBIG;
    const uint64_t left = first < source->inode->size ? source->inode->size - first : 0;
    bytes = bytes < left ? bytes : left;
    bytes = bytes < INT64_MAX - position ? bytes : INT64_MAX - position;
    bool overlaps = first < position + bytes && position < first + bytes;
    if (source->inode == target->inode && overlaps)
        return -EINVAL;
    int64_t copied = copy(target, &position, source, first, bytes);
    if (copied > 0) {
        give_position(from_at, source, first + (uint64_t)copied);
        give_position(to_at, target, position + (uint64_t)copied);
    }
    return copied;
}

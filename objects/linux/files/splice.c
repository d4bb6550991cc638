/* Bytes from a pipe to a file, from a file to a pipe, and from pipe to pipe. */
#include <asm-generic/errno.h>
#include <asm/signal.h>
#include <linux/fcntl.h>
#include <linux/poll.h>

#include "objects/core/abi_calls.h"
#include "objects/linux/events/inotify.h"
#include "objects/linux/files/calls.h"
#include "objects/linux/files/file.h"
#include "objects/linux/files/pipes.h"
#include "objects/linux/memory/frames.h"
#include "objects/linux/memory/program_memory.h"

#define PIECE_BYTES 65536u
enum { SPLICE_F_NONBLOCK = 2, SPLICE_F_ALL = 15 };

static int64_t check(const struct file *from, const struct file *to, unsigned flags)
{
    if (from == NULL || to == NULL || !file_allows(from, false) || !file_allows(to, true))
        return -EBADF;
    return (flags & ~(unsigned)SPLICE_F_ALL) != 0 ? -EINVAL : 0;
}

/* Copies the file with the program's offset, if one was given. */
static int64_t at_offset(const struct file *file, uint64_t offset, size_t bytes, struct file *at)
{
    uint64_t position;
    *at = *file;
    if (offset == 0)
        return 0;
    if (file->kind == &file_pipe)
        return -ESPIPE;
    if (!program_take(&position, offset, sizeof position))
        return -EFAULT;
    if (!file->kind->seeks || (int64_t)position < 0 || (int64_t)(position + bytes) < 0)
        return -EINVAL;
    at->position = position;
    return 0;
}

/* Advances the program's offset by `moved`. */
static void report_offset(uint64_t offset, int64_t moved)
{
    uint64_t position;
    if (offset == 0 || moved <= 0 || !program_take(&position, offset, sizeof position))
        return;
    position += (uint64_t)moved;
    (void)program_give(offset, &position, sizeof position);
}

static int64_t wait(struct file *file, const void *what, unsigned flags)
{
    if ((flags & SPLICE_F_NONBLOCK) != 0 || (file->flags & O_NONBLOCK) != 0)
        return -EAGAIN;
    return file_wait(file, what, ABI_NEVER);
}

/* Bytes that the target does not accept stay in the pipe. */
static int64_t from_pipe(struct file *from, struct file *to, struct file *at, size_t bytes,
                         unsigned flags)
{
    struct pipe *pipe = from->state;
    char *buffer = task_scratch(PIECE_BYTES);
    if (buffer == NULL)
        return -ENOMEM;
    for (;;) {
        int64_t got = pipe_peek(pipe, buffer, bytes < PIECE_BYTES ? bytes : PIECE_BYTES);
        int64_t taken = got <= 0 ? got : to->kind->write(at, buffer, (size_t)got);
        if (taken > 0 && to->inode != NULL)
            inotify_notify(to->inode, IN_MODIFY);
        if (taken > 0)
            return pipe_take(pipe, buffer, (size_t)taken);
        if (taken == -EPIPE && !to->no_sigpipe)
            signal_send(process_current(), NULL, SIGPIPE);
        if (taken != -EAGAIN)
            return taken;
        int64_t error = got == -EAGAIN ? wait(from, pipe, flags) : wait(to, to->awaited, flags);
        if (error != 0)
            return error;
    }
}

static int64_t to_pipe(struct file *from, struct file *to, struct file *at, size_t bytes,
                       unsigned flags)
{
    struct pipe *pipe = to->state;
    char *buffer = task_scratch(PIECE_BYTES);
    if (buffer == NULL)
        return -ENOMEM;
    for (;;) {
        size_t room = pipe_room(pipe), chunk = bytes < room ? bytes : room;
        int64_t error;
        if ((pipe_ready(pipe, false) & POLLERR) != 0) { /* nobody reads */
            signal_send(process_current(), NULL, SIGPIPE);
            return -EPIPE;
        }
        if (room < PAGE_BYTES) { /* what comes this way takes whole pages, as on Linux */
            error = wait(to, pipe, flags);
        } else if (!pipe_reserve(pipe, chunk < PIECE_BYTES ? chunk : PIECE_BYTES)) {
            return -ENOMEM;
        } else {
            int64_t got = from->kind->read(at, buffer, chunk < PIECE_BYTES ? chunk : PIECE_BYTES);
            for (int64_t done = 0; done < got;) /* 4096 and less are put whole only */
                done += pipe_put(pipe, buffer + done, (size_t)(got - done));
            if (got > 0 && from->inode != NULL)
                inotify_notify(from->inode, IN_ACCESS);
            if (got != -EAGAIN)
                return got;
            error = wait(from, from->awaited, flags);
        }
        if (error != 0)
            return error;
    }
}

int64_t linux_splice(int from, uint64_t from_at, int to, uint64_t to_at, size_t bytes,
                     unsigned flags)
{
    struct file *source = file_of(from), *target = file_of(to), source_at, target_at;
    int64_t error = bytes == 0 ? 0 : check(source, target, flags);
    if (bytes == 0 || error != 0)
        return error;
    bool reads = pipe_of(source) != NULL, writes = pipe_of(target) != NULL;
    if ((!reads && !writes) || (reads && source->state == target->state))
        return -EINVAL;
    error = at_offset(source, from_at, bytes, &source_at);
    if (error == 0)
        error = at_offset(target, to_at, bytes, &target_at);
    if (error == 0 && ((target->flags & O_APPEND) != 0 || source->kind->read == NULL ||
                       target->kind->write == NULL))
        error = -EINVAL;
    if (error != 0)
        return error;
    file_hold(source); /* while it waits for one, the other may be closed */
    file_hold(target);
    int64_t moved = reads
                        ? from_pipe(source, target, to_at == 0 ? target : &target_at, bytes, flags)
                        : to_pipe(source, target, from_at == 0 ? source : &source_at, bytes, flags);
    report_offset(from_at, moved);
    report_offset(to_at, moved);
    return moved;
}

int64_t linux_tee(int from, int to, size_t bytes, unsigned flags)
{
    struct file *source = file_of(from), *target = file_of(to);
    int64_t error = check(source, target, flags);
    if (error != 0)
        return error;
    struct pipe *pipe = pipe_of(source), *copy = pipe_of(target);
    if (pipe == NULL || copy == NULL || pipe == copy)
        return -EINVAL;
    file_hold(source); /* while it waits for one, the other may be closed */
    file_hold(target);
    char *buffer = task_scratch(PIECE_BYTES);
    while (buffer != NULL && bytes > 0) {
        if ((pipe_ready(copy, false) & POLLERR) != 0) {
            signal_send(process_current(), NULL, SIGPIPE);
            return -EPIPE;
        }
        size_t room = pipe_room(copy), chunk = bytes < room ? bytes : room;
        int64_t got = pipe_peek(pipe, buffer, chunk < PIECE_BYTES ? chunk : PIECE_BYTES);
        if (got == 0 && room > 0)
            return 0;
        if (got > 0)
            return pipe_put(copy, buffer, (size_t)got);
        error = got == -EAGAIN ? wait(source, pipe, flags) : wait(target, copy, flags);
        if (error != 0)
            return error;
    }
    return buffer == NULL ? -ENOMEM : 0;
}

int64_t linux_vmsplice(int fd, uint64_t iovecs, uint64_t count, unsigned flags)
{
    const struct file *file = file_of(fd);
    if (file == NULL || pipe_of(file) == NULL)
        return -EBADF;
    if ((flags & ~(unsigned)SPLICE_F_ALL) != 0 || count > INT32_MAX)
        return -EINVAL;
    task_current()->record.must_not_wait = (flags & SPLICE_F_NONBLOCK) != 0;
    return (file->flags & O_ACCMODE) == O_RDONLY ? linux_readv(fd, iovecs, (int)count)
                                                 : linux_writev(fd, iovecs, (int)count);
}

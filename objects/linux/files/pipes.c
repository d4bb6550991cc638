/* Pipes, with and without names. */
#include "objects/linux/files/pipes.h"

#include <asm-generic/errno.h>
#include <asm/ioctls.h>
#include <linux/fcntl.h>
#include <linux/poll.h>
#include <linux/stat.h>
#include <stdlib.h>
#include <string.h>

#include "objects/core/gates.h"
#include "objects/linux/files/calls.h"
#include "objects/linux/files/file.h"
#include "objects/linux/files/limits.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/lib/sysctl.h"
#include "objects/linux/memory/frames.h"
#include "objects/linux/memory/program_memory.h"

struct pipe {
    size_t capacity, first, bytes;
    size_t ring_bytes; /* memory that there is: it grows with what waits, up to the capacity */
    unsigned readers, writers;
    unsigned read_opens, write_opens; /* all that ever were: who opens waits for another one */
    bool wanted;                      /* somebody found it empty since something was put */
    bool zeroes;                      /* pipe_zero_when_read */
    struct inode *inode;              /* that has it as `bound`; NULL: it has no name */
    uint8_t *ring;
};

/* Which of a pipe's bytes were written with O_DIRECT. Positions count from when this was made. */
struct pipe_packets {
    uint32_t position; /* of the next byte to read */
    uint32_t first, count;
    uint32_t unused_bytes; /* each packet takes a whole page of the capacity, as on Linux */
    struct pipe_packet {
        uint32_t end, bytes;
    } ring[PIPE_PACKETS_MAX];
};

/* NULL: no packet waits. */
static struct pipe_packets *packets_of(const struct pipe *pipe)
{
    struct pipe_packets *packets = pipe->inode == NULL ? NULL : pipe->inode->packets;
    return packets != NULL && packets->count > 0 ? packets : NULL;
}

static size_t bytes_to_packet_end(const struct pipe_packets *packets)
{
    return packets->ring[packets->first].end - packets->position;
}

static size_t used_bytes(const struct pipe *pipe)
{
    const struct pipe_packets *packets = packets_of(pipe);
    return pipe->bytes + (packets == NULL ? 0 : packets->unused_bytes);
}

struct pipe *pipe_new(void)
{
    struct pipe *pipe = calloc(1, sizeof *pipe);
    if (pipe == NULL)
        return NULL;
    pipe->capacity = PIPE_BYTES;
    pipe->readers = pipe->writers = pipe->read_opens = pipe->write_opens = 1;
    return pipe;
}

static void free_if_unused(struct pipe *pipe)
{
    if (pipe->readers > 0 || pipe->writers > 0)
        return;
    if (pipe->inode != NULL) {
        free(pipe->inode->packets);
        pipe->inode->packets = NULL;
        pipe->inode->bound = NULL;
    }
    free(pipe->ring);
    free(pipe);
}

static void note_wanted(struct pipe *pipe)
{
    if (!pipe->wanted && pipe->bytes == 0)
        pipe->wanted = true;
}

bool pipe_is_wanted(const struct pipe *pipe)
{
    return pipe->wanted && pipe->bytes == 0;
}

int64_t pipe_peek(const struct pipe *pipe, void *buffer, size_t bytes)
{
    if (pipe->bytes == 0)
        return pipe->writers == 0 ? 0 : -EAGAIN;
    size_t got = bytes < pipe->bytes ? bytes : pipe->bytes, to_end = pipe->ring_bytes - pipe->first;
    size_t chunk = got < to_end ? got : to_end;
    memcpy(buffer, pipe->ring + pipe->first, chunk);
    memcpy((char *)buffer + chunk, pipe->ring, got - chunk);
    return (int64_t)got;
}

/* What waits moves to a ring of this size. */
static bool set_ring(struct pipe *pipe, size_t ring_bytes)
{
    uint8_t *ring = malloc(ring_bytes);
    if (ring == NULL)
        return false;
    if (pipe->bytes > 0)
        (void)pipe_peek(pipe, ring, pipe->bytes);
    free(pipe->ring);
    pipe->ring = ring;
    pipe->ring_bytes = ring_bytes;
    pipe->first = 0;
    return true;
}

bool pipe_reserve(struct pipe *pipe, size_t bytes)
{
    size_t wanted = pipe->ring_bytes == 0 ? PAGE_BYTES : pipe->ring_bytes;
    while (wanted < pipe->bytes + bytes)
        wanted *= 2;
    return wanted == pipe->ring_bytes || set_ring(pipe, wanted);
}

void pipe_zero_when_read(struct pipe *pipe)
{
    pipe->zeroes = true;
}

static void consume(struct pipe *pipe, size_t bytes)
{
    if (pipe->zeroes) {
        size_t to_end = pipe->ring_bytes - pipe->first, chunk = bytes < to_end ? bytes : to_end;
        memset(pipe->ring + pipe->first, 0, chunk);
        memset(pipe->ring, 0, bytes - chunk);
    }
    struct pipe_packets *packets = packets_of(pipe);
    if (packets != NULL) {
        for (; packets->count > 0 && bytes_to_packet_end(packets) <= bytes; packets->count--) {
            packets->unused_bytes -= PIPE_WHOLE_BYTES - packets->ring[packets->first].bytes;
            packets->first = (packets->first + 1) % PIPE_PACKETS_MAX;
        }
        packets->position += (uint32_t)bytes;
    }
    pipe->bytes -= bytes;
    pipe->first = pipe->bytes == 0 ? 0 : (pipe->first + bytes) % pipe->ring_bytes;
    task_event(pipe);
}

int64_t pipe_take(struct pipe *pipe, void *buffer, size_t bytes)
{
    int64_t got = bytes == 0 ? 0 : pipe_peek(pipe, buffer, bytes);
    if (got == -EAGAIN)
        note_wanted(pipe);
    if (got <= 0)
        return got;
    consume(pipe, (size_t)got);
    return got;
}

int64_t pipe_put(struct pipe *pipe, const void *data, size_t bytes)
{
    if (pipe->readers == 0)
        return -EPIPE;
    size_t room = pipe_room(pipe);
    if (bytes > 0 && (room == 0 || (bytes <= PIPE_WHOLE_BYTES && room < bytes)))
        return -EAGAIN;
    size_t taken = bytes < room ? bytes : room;
    if (taken == 0)
        return 0;
    if (!pipe_reserve(pipe, taken))
        return -ENOMEM;
    size_t at = (pipe->first + pipe->bytes) % pipe->ring_bytes, to_end = pipe->ring_bytes - at;
    size_t chunk = taken < to_end ? taken : to_end;
    memcpy(pipe->ring + at, data, chunk);
    memcpy(pipe->ring, (const char *)data + chunk, taken - chunk);
    pipe->bytes += taken;
    pipe->wanted = false;
    task_event(pipe);
    return (int64_t)taken;
}

size_t pipe_room(const struct pipe *pipe)
{
    const struct pipe_packets *packets = packets_of(pipe);
    return packets != NULL && packets->count == PIPE_PACKETS_MAX
               ? 0
               : pipe->capacity - used_bytes(pipe);
}

size_t pipe_bytes(const struct pipe *pipe)
{
    return pipe->bytes;
}

/* One end lets go; the last one frees it. */
void pipe_leave(struct pipe *pipe, bool reader)
{
    --*(reader ? &pipe->readers : &pipe->writers);
    task_event(pipe);
    free_if_unused(pipe);
}

unsigned pipe_ready(const struct pipe *pipe, bool reader)
{
    if (reader)
        return (pipe->bytes > 0 ? POLLIN : 0) |
               (pipe->writers == 0 && pipe->write_opens > 0 ? POLLHUP : 0);
    return (pipe_room(pipe) >= PIPE_WHOLE_BYTES ? POLLOUT : 0) | (pipe->readers == 0 ? POLLERR : 0);
}

/* --- As files --------------------------------------------------------------------------------- */

static bool reads(const struct file *file)
{
    return (file->flags & O_ACCMODE) != O_WRONLY;
}

static bool writes(const struct file *file)
{
    return (file->flags & O_ACCMODE) != O_RDONLY;
}

/* A read ends with the first packet, and what it leaves of that packet is lost. */
static int64_t file_pipe_read(struct file *file, void *buffer, size_t bytes)
{
    struct pipe *pipe = file->state;
    const struct pipe_packets *packets = packets_of(pipe);
    if (packets == NULL || bytes == 0 || task_current() == NULL)
        return pipe_take(pipe, buffer, bytes);
    struct call_record *record = &task_current()->record;
    const size_t end = bytes_to_packet_end(packets), got = bytes < end ? bytes : end;
    const bool is_cut = !record->has_more_room && end - got < packets->ring[packets->first].bytes;
    (void)pipe_peek(pipe, buffer, got);
    consume(pipe, is_cut ? end : got);
    record->has_read_packet = got == end;
    return (int64_t)got;
}

static int64_t put_packet(struct pipe *pipe, const void *data, size_t bytes)
{
    struct inode *inode = pipe->inode;
    if (pipe_room(pipe) < PIPE_WHOLE_BYTES)
        return -EAGAIN;
    if (inode->packets == NULL && (inode->packets = calloc(1, sizeof *inode->packets)) == NULL)
        return -ENOMEM;
    const int64_t put = pipe_put(pipe, data, bytes < PIPE_WHOLE_BYTES ? bytes : PIPE_WHOLE_BYTES);
    if (put < 0)
        return put;
    struct pipe_packets *packets = inode->packets;
    packets->ring[(packets->first + packets->count++) % PIPE_PACKETS_MAX] =
        (struct pipe_packet){packets->position + (uint32_t)pipe->bytes, (uint32_t)put};
    packets->unused_bytes += PIPE_WHOLE_BYTES - (uint32_t)put;
    return put;
}

static int64_t file_pipe_write(struct file *file, const void *data, size_t bytes)
{
    struct pipe *pipe = file->state;
    if (bytes == 0)
        return 0;
    const bool is_packet =
        (file->flags & O_DIRECT) != 0 && pipe->readers > 0 && pipe->inode != NULL;
    return is_packet ? put_packet(pipe, data, bytes) : pipe_put(pipe, data, bytes);
}

static unsigned file_pipe_ready(struct file *file)
{
    if (reads(file))
        note_wanted(file->state);
    return (reads(file) ? pipe_ready(file->state, true) : 0) |
           (writes(file) ? pipe_ready(file->state, false) : 0);
}

static int64_t file_pipe_control(struct file *file, uint64_t request, uint64_t argument)
{
    if ((uint32_t)request != FIONREAD)
        return -ENOTTY;
    return ioctl_put_int(argument, (int32_t)pipe_bytes(file->state));
}

static void file_pipe_close(struct file *file)
{
    struct pipe *pipe = file->state;
    if (reads(file) && writes(file)) {
        pipe->readers--;
        pipe_leave(pipe, false);
    } else {
        pipe_leave(pipe, reads(file));
    }
}

/* Who opens a name waits for the other end, unless it is both, or does not want to wait. */
static int64_t file_pipe_open(struct file *file)
{
    struct pipe *pipe = file->inode->bound;
    bool waits = (file->flags & O_NONBLOCK) == 0 && file->inode->nlink > 0;
    if (file->state != NULL) {
        unsigned born = reads(file) ? pipe->write_opens : pipe->read_opens;
        return born != file->position || (reads(file) ? pipe->writers : pipe->readers) > 0
                   ? 0
                   : -EAGAIN;
    }
    if ((file->flags & O_ACCMODE) == O_ACCMODE)
        return -EINVAL;
    if (!reads(file) && !waits && file->inode->nlink > 0 && (pipe == NULL || pipe->readers == 0))
        return -ENXIO;
    if (pipe == NULL) {
        pipe = pipe_new();
        if (pipe == NULL)
            return -ENOMEM;
        pipe->readers = pipe->writers = pipe->read_opens = pipe->write_opens = 0;
        pipe->inode = file->inode;
        file->inode->bound = pipe;
    }
    file->state = pipe;
    file->flags &= ~(uint32_t)O_DIRECT; /* only pipe2 and fcntl select packet mode */
    file_await(file, pipe, NULL);
    file->position = reads(file) ? pipe->write_opens : pipe->read_opens;
    pipe->readers += reads(file);
    pipe->read_opens += reads(file);
    pipe->writers += writes(file);
    pipe->write_opens += writes(file);
    task_event(pipe);
    if ((reads(file) && writes(file)) || !waits)
        return 0;
    return (reads(file) ? pipe->writers : pipe->readers) > 0 ? 0 : -EAGAIN;
}

KEPT(139)
const struct file_operations file_pipe = {.name = "pipe",
                                          .mode = S_IFIFO | 0600,
                                          .open = file_pipe_open,
                                          .read = file_pipe_read,
                                          .tolerates_races = true,
                                          .write = file_pipe_write,
                                          .poll = file_pipe_ready,
                                          .ioctl = file_pipe_control,
                                          .close = file_pipe_close};

/* What linux_pipe2 does, without a process. */
bool pipe_files(struct file *ends[2])
{
    struct inode *inode = inode_new(S_IFIFO | 0600);
    struct pipe *pipe = inode == NULL ? NULL : pipe_new();
    ends[0] = pipe == NULL ? NULL : file_new(&file_pipe, O_RDONLY, pipe);
    ends[1] = pipe == NULL ? NULL : file_new(&file_pipe, O_WRONLY, pipe);
    if (ends[0] == NULL || ends[1] == NULL) {
        free(ends[0]);
        free(ends[1]);
        if (pipe != NULL) {
            pipe->readers = pipe->writers = 0;
            free_if_unused(pipe);
        }
        if (inode != NULL)
            inode_release(inode);
        return false;
    }
    pipe->inode = inode;
    inode->bound = pipe;
    inode->open_count += 2;
    ends[0]->inode = ends[1]->inode = inode;
    return true;
}

struct pipe *pipe_of(const struct file *file)
{
    return file->kind == &file_pipe ? file->state : NULL;
}

int64_t pipe_control_bytes(struct file *file, bool sets, uint64_t bytes)
{
    struct pipe *pipe = pipe_of(file);
    if (pipe == NULL)
        return -EBADF;
    if (!sets)
        return (int64_t)pipe->capacity;
    if ((int64_t)bytes < 0 || bytes > INT32_MAX)
        return -EINVAL;
    size_t capacity = PAGE_BYTES;
    while (capacity < bytes)
        capacity *= 2;
    if (capacity > sysctl_get(SYSCTL_PIPE_MAX_SIZE) &&
        !credentials_capable(credentials_current(), CAP_SYS_RESOURCE))
        return -EPERM;
    if (capacity < used_bytes(pipe))
        return -EBUSY;
    if (pipe->ring_bytes > capacity && !set_ring(pipe, capacity))
        return -ENOMEM;
    pipe->capacity = capacity;
    task_event(pipe);
    return (int64_t)capacity;
}

int64_t linux_pipe2(uint64_t user_at, uint32_t flags)
{
    if ((flags & ~(uint32_t)(O_NONBLOCK | O_CLOEXEC | O_DIRECT)) != 0)
        return -EINVAL;
    struct inode *inode = inode_new(S_IFIFO | 0600);
    if (inode == NULL)
        return -ENOMEM;
    inode_get(inode);
    int64_t first = inode_open(inode, (flags & O_CLOEXEC) | O_NONBLOCK | O_RDONLY);
    int64_t second =
        first < 0 ? first : inode_open(inode, (flags & O_CLOEXEC) | O_NONBLOCK | O_WRONLY);
    inode_put(inode);
    const int32_t numbers[2] = {(int32_t)first, (int32_t)second};
    int64_t error = second < 0                                       ? second
                    : program_give(user_at, numbers, sizeof numbers) ? 0
                                                                     : -EFAULT;
    if (error != 0) {
        (void)linux_close(numbers[0]);
        (void)linux_close(numbers[1]);
        return error;
    }
    file_of(numbers[0])->flags = flags & O_NONBLOCK;
    file_of(numbers[1])->flags = O_WRONLY | (flags & (O_NONBLOCK | O_DIRECT));
    return 0;
}

int64_t linux_pipe(uint64_t user_at)
{
    return linux_pipe2(user_at, 0);
}

#include "objects/programs/relay/buffer.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "include/check.h"
#include "objects/programs/relay/limits.h"

static size_t total_bytes;

bool buffers_admit(size_t bytes)
{
    return bytes <= SMALL_BYTES_MAX ||
           (bytes <= MESSAGE_BYTES_MAX && total_bytes + bytes <= BUFFERED_BYTES_MAX);
}

static void reallocate(struct buffer *buffer, size_t bytes)
{
    buffer->capacity = bytes + bytes / 2 + 256;
    char *memory = malloc(buffer->capacity);
    CHECK(memory != NULL);
    if (buffer->bytes > 0)
        memcpy(memory, buffer->data, buffer->bytes);
    free(buffer->memory);
    buffer->memory = buffer->data = memory;
}

void buffer_add(struct buffer *buffer, const void *data, size_t bytes)
{
    if (buffer->memory == NULL ||
        (size_t)(buffer->data - buffer->memory) + buffer->bytes + bytes > buffer->capacity)
        reallocate(buffer, buffer->bytes + bytes);
    if (bytes > 0)
        memcpy(buffer->data + buffer->bytes, data, bytes);
    buffer->bytes += bytes;
    total_bytes += bytes;
}

void buffer_drop(struct buffer *buffer, size_t bytes)
{
    CHECK(bytes <= buffer->bytes);
    buffer->bytes -= bytes;
    total_bytes -= bytes;
    buffer->scanned = 0;
    buffer->data = buffer->bytes == 0 ? buffer->memory : buffer->data + bytes;
    if (buffer->capacity > 4 * (buffer->bytes + SMALL_BYTES_MAX))
        reallocate(buffer, buffer->bytes);
}

void buffer_free(struct buffer *buffer)
{
    total_bytes -= buffer->bytes;
    free(buffer->memory);
    *buffer = (struct buffer){0};
}

size_t buffer_line(struct buffer *buffer)
{
    if (buffer->scanned == buffer->bytes)
        return 0;
    const char *end = memchr(buffer->data + buffer->scanned, '\n', buffer->bytes - buffer->scanned);
    buffer->scanned = end == NULL ? buffer->bytes : (size_t)(end - buffer->data);
    return end == NULL ? 0 : buffer->scanned + 1;
}

bool buffer_read(struct buffer *buffer, int fd)
{
    static char piece[SMALL_BYTES_MAX];
    const ssize_t got = read(fd, piece, sizeof piece);
    if (got > 0)
        buffer_add(buffer, piece, (size_t)got);
    return got > 0 || (got < 0 && errno == EAGAIN);
}

bool buffer_send(struct buffer *buffer, int fd)
{
    if (buffer->bytes == 0)
        return true;
    const ssize_t sent = send(fd, buffer->data, buffer->bytes, MSG_NOSIGNAL);
    if (sent > 0)
        buffer_drop(buffer, (size_t)sent);
    return sent >= 0 || errno == EAGAIN;
}

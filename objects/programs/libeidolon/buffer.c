#include "objects/programs/libeidolon/buffer.h"

#include <stdlib.h>
#include <sys/socket.h>

#include "objects/programs/libeidolon/limits.h"

bool buffer_grow(struct buffer *buffer, size_t bytes)
{
    size_t capacity = buffer->end + buffer->end / 4 + bytes;
    if (capacity < BUFFER_BYTES_MIN)
        capacity = BUFFER_BYTES_MIN;
    char *data = realloc(buffer->data, capacity);
    if (data == NULL)
        return false;
    buffer->data = data;
    buffer->capacity = capacity;
    return true;
}

ssize_t buffer_receive(struct buffer *buffer, int fd, int flags)
{
    if (buffer->start != 0) {
        memmove(buffer->data, buffer->data + buffer->start, buffer_bytes(buffer));
        buffer->end -= buffer->start;
        buffer->start = 0;
    }
    if (buffer->end == buffer->capacity &&
        !buffer_grow(buffer, buffer->end == 0 ? BUFFER_BYTES_MIN : 8 * BUFFER_BYTES_MIN))
        return -1;
    size_t room = buffer->capacity - buffer->end;
    ssize_t got =
        recv(fd, buffer->data + buffer->end, room < READ_BYTES_MAX ? room : READ_BYTES_MAX, flags);
    if (got > 0)
        buffer->end += (size_t)got;
    return got;
}

bool buffer_line(struct buffer *buffer, size_t *bytes)
{
    *bytes = buffer_bytes(buffer);
    if (buffer->searched == *bytes)
        return false;
    const char *first = buffer->data + buffer->start;
    const char *newline = memchr(first + buffer->searched, '\n', *bytes - buffer->searched);
    if (newline != NULL)
        *bytes = (size_t)(newline - first);
    buffer->searched = *bytes;
    return newline != NULL;
}

void buffer_consume(struct buffer *buffer, size_t bytes)
{
    buffer->start += bytes;
    buffer->searched = 0;
    if (buffer->start != buffer->end)
        return;
    buffer->start = buffer->end = 0;
    if (buffer->capacity > BUFFER_BYTES_MIN)
        buffer_free(buffer);
}

void buffer_free(struct buffer *buffer)
{
    free(buffer->data);
    *buffer = (struct buffer){0};
}

/* A growing queue of bytes. All zero is an empty one. */
#ifndef OBJECTS_LIBEIDOLON_BUFFER_H
#define OBJECTS_LIBEIDOLON_BUFFER_H

#include <stdbool.h>
#include <string.h>
#include <sys/types.h>

struct buffer {
    char *data;
    size_t start, end, capacity; /* the content is data[start..end) */
    size_t searched;             /* so many bytes of it hold no newline */
};

static inline size_t buffer_bytes(const struct buffer *buffer)
{
    return buffer->end - buffer->start;
}

/* Makes room for `bytes` more. False if memory is short. */
bool buffer_grow(struct buffer *buffer, size_t bytes);

/* It is inline so that the copy of a literal is no call, which is slow under emulation. */
static inline bool buffer_add(struct buffer *buffer, const char *data, size_t bytes)
{
    if (buffer->capacity - buffer->end <= bytes && !buffer_grow(buffer, bytes))
        return false;
    memcpy(buffer->data + buffer->end, data, bytes);
    buffer->end += bytes;
    return true;
}

#define BUFFER_ADD_LITERAL(buffer, text) buffer_add(buffer, "" text, sizeof(text) - 1)

/* Appends what one recv(2) gives, and returns its result. */
ssize_t buffer_receive(struct buffer *buffer, int fd, int flags);

/* Whether the first line is complete. `bytes` is its length so far, without the newline. */
bool buffer_line(struct buffer *buffer, size_t *bytes);

/* Removes bytes at the start. A large buffer that becomes empty is freed. */
void buffer_consume(struct buffer *buffer, size_t bytes);

void buffer_free(struct buffer *buffer);

#endif

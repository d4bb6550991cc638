/* Byte queues that share one budget. A buffer of zeros is empty. */
#ifndef OBJECTS_PROGRAMS_RELAY_BUFFER_H
#define OBJECTS_PROGRAMS_RELAY_BUFFER_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

struct buffer {
    char *memory, *data;
    size_t capacity, bytes;
    size_t scanned; /* so many bytes contain no newline */
};

/* Whether the budget admits a message of this size. Callers ask before they accept one. */
bool buffers_admit(size_t bytes);

void buffer_add(struct buffer *buffer, const void *data, size_t bytes);
/* Removes bytes from the front. */
void buffer_drop(struct buffer *buffer, size_t bytes);
/* Leaves it empty. */
void buffer_free(struct buffer *buffer);

/* The length of the first line with its newline; 0: it is incomplete. */
size_t buffer_line(struct buffer *buffer);

/* Appends what one read(2) returns. False: end of file, or an error other than EAGAIN. */
bool buffer_read(struct buffer *buffer, int fd);
/* Removes what one send(2) takes. False: an error other than EAGAIN. */
bool buffer_send(struct buffer *buffer, int fd);

#endif

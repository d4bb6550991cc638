/* An iterator over a user buffer or iovec array, like Linux's iov_iter.
 *
 * One segment is used in place; several use a bounce buffer that is freed when the system call
 * ends. Returned pointers are valid until the task next blocks. */
#ifndef OBJECTS_LINUX_SOCKETS_CURSOR_H
#define OBJECTS_LINUX_SOCKETS_CURSOR_H

#include <stddef.h>
#include <stdint.h>

#include "objects/linux/files/file.h"

/* It must not be copied. */
struct cursor {
    size_t bytes; /* that are left */
    /* The rest is cursor.c's. */
    const struct user_iovec *next; /* copied: the program may change its own meanwhile */
    size_t offset;                 /* in it */
    struct user_iovec one;
    void *gathered;
    size_t gathered_bytes_max;
};

void cursor_of_buffer(struct cursor *cursor, uint64_t at, size_t bytes);
/* Iterate over `count` iovecs at `user_at`. Errors are those of iovecs_import. */
int64_t cursor_of_iovecs(struct cursor *cursor, uint64_t user_at, int64_t count);

/* Get the next `bytes` contiguously, all or none. -EFAULT; -ENOMEM: no bounce buffer. */
int64_t cursor_read(struct cursor *cursor, size_t bytes, const void **data);
/* Call when those bytes have been used. In a bounce buffer they would be replicated. */
void cursor_wipe(struct cursor *cursor, const void *data, size_t bytes);
/* Get contiguous space to receive `bytes`. Errors as for cursor_read. */
int64_t cursor_room(struct cursor *cursor, size_t bytes, void **room);
/* Deliver the bytes written to that space to the user's buffers. */
void cursor_give(struct cursor *cursor, const void *room, size_t bytes);
/* Advance by `bytes`. */
void cursor_pass(struct cursor *cursor, size_t bytes);

#endif

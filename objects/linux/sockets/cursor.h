/* A program's buffer, in one or several pieces (struct iovec), as a call of sockets goes through it.
 *
 * One piece is used in place. Several are gathered in the personality's memory, which is given back
 * when the call ends. What these functions return holds until the task waits next. */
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
/* Those that `count` structures at `told` name. Errors are those of iovecs_import. */
int64_t cursor_of_iovecs(struct cursor *cursor, uint64_t user_at, int64_t count);

/* The next bytes of the program: all of them or none, as Linux has it of what goes at once. -EFAULT;
 * -ENOMEM: there is none to gather them in. */
int64_t cursor_read(struct cursor *cursor, size_t bytes, const void **data);
/* Room for the next bytes for the program, likewise. */
int64_t cursor_room(struct cursor *cursor, size_t bytes, void **room);
/* So many bytes came to that room, and go where they belong. */
void cursor_give(struct cursor *cursor, const void *room, size_t bytes);
/* So many bytes are done. */
void cursor_pass(struct cursor *cursor, size_t bytes);

#endif

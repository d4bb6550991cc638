#include "objects/linux/sockets/cursor.h"

#include <asm-generic/errno.h>
#include <stdbool.h>
#include <string.h>

#include "objects/linux/memory/program_memory.h"
#include "objects/linux/process/task.h"

#define BYTES_MAX 0x7ffff000u /* of one call, as Linux has it */

void cursor_of_buffer(struct cursor *cursor, uint64_t at, size_t bytes)
{
    *cursor = (struct cursor){.bytes = bytes < BYTES_MAX ? bytes : BYTES_MAX, .one = {at, bytes}};
    cursor->next = &cursor->one;
}

int64_t cursor_of_iovecs(struct cursor *cursor, uint64_t user_at, int64_t count)
{
    struct user_iovec *all;
    *cursor = (struct cursor){.bytes = 0};
    int64_t error = iovecs_import(user_at, count, &all);
    for (int64_t i = 0; error == 0 && i < count; i++)
        cursor->bytes += all[i].bytes;
    cursor->next = all;
    return error;
}

/* The next bytes that lie together, at most so many. */
static size_t next_chunk(struct cursor *cursor, size_t bytes, uint64_t *at)
{
    while (cursor->offset == cursor->next->bytes) {
        cursor->next++;
        cursor->offset = 0;
    }
    size_t left = cursor->next->bytes - cursor->offset;
    *at = cursor->next->base + cursor->offset;
    return left < bytes ? left : bytes;
}

void cursor_pass(struct cursor *cursor, size_t bytes)
{
    cursor->bytes -= bytes;
    while (bytes > 0) {
        uint64_t at;
        size_t chunk = next_chunk(cursor, bytes, &at);
        cursor->offset += chunk;
        bytes -= chunk;
    }
}

/* Of the memory that a call was given, for so many bytes. */
static void *gathering(struct cursor *cursor, size_t bytes)
{
    if (cursor->gathered_bytes_max < bytes) {
        cursor->gathered = task_scratch(bytes);
        cursor->gathered_bytes_max = cursor->gathered == NULL ? 0 : bytes;
    }
    return cursor->gathered;
}

enum direction { FROM_PROGRAM, TO_PROGRAM, NOWHERE };

/* Copies the next bytes, or only looks whether all can be written. */
static bool go_through(const struct cursor *cursor, uint8_t *own, size_t bytes,
                       enum direction direction)
{
    struct cursor ahead = *cursor;
    if (cursor->next == &cursor->one)
        ahead.next = &ahead.one;
    while (bytes > 0) {
        uint64_t at;
        size_t wanted = next_chunk(&ahead, bytes, &at), reached = wanted;
        bool done = direction == FROM_PROGRAM ? program_take(own, at, wanted)
                    : direction == TO_PROGRAM
                        ? program_give(at, own, wanted)
                        : program_write(at, &reached) != NULL && reached == wanted;
        if (!done)
            return false;
        if (direction != NOWHERE)
            own += wanted;
        bytes -= wanted;
        cursor_pass(&ahead, wanted);
    }
    return true;
}

int64_t cursor_read(struct cursor *cursor, size_t bytes, const void **data)
{
    uint64_t at;
    size_t reached = bytes;
    *data = cursor; /* of nothing, it is any address */
    if (bytes == 0)
        return 0;
    if (next_chunk(cursor, bytes, &at) == bytes) {
        *data = program_read(at, &reached);
        return *data != NULL && reached == bytes ? 0 : -EFAULT;
    }
    *data = gathering(cursor, bytes);
    if (*data == NULL)
        return -ENOMEM;
    return go_through(cursor, cursor->gathered, bytes, FROM_PROGRAM) ? 0 : -EFAULT;
}

int64_t cursor_room(struct cursor *cursor, size_t bytes, void **room)
{
    uint64_t at;
    size_t reached = bytes;
    *room = cursor;
    if (bytes == 0)
        return 0;
    if (next_chunk(cursor, bytes, &at) == bytes) {
        *room = program_write(at, &reached);
        return *room != NULL && reached == bytes ? 0 : -EFAULT;
    }
    if (!go_through(cursor, NULL, bytes, NOWHERE))
        return -EFAULT;
    *room = gathering(cursor, bytes);
    return *room == NULL ? -ENOMEM : 0;
}

void cursor_wipe(struct cursor *cursor, const void *data, size_t bytes)
{
    if (data == cursor->gathered)
        memset(cursor->gathered, 0, bytes);
}

void cursor_give(struct cursor *cursor, const void *room, size_t bytes)
{
    if (bytes > 0 && room == cursor->gathered)
        (void)go_through(cursor, cursor->gathered, bytes, TO_PROGRAM);
    cursor_wipe(cursor, room, bytes);
    cursor_pass(cursor, bytes);
}

#include "objects/linux/memory/argv.h"

#include <asm-generic/errno.h>
#include <stdlib.h>
#include <string.h>

#include "objects/linux/memory/frames.h"
#include "objects/linux/memory/limits.h"
#include "objects/linux/memory/pause.h"
#include "objects/linux/memory/program_memory.h"

#define ROOM_FIRST 4096u

/* For so many bytes more behind those that are there. */
static int64_t make_room(struct argv *argv, size_t bytes)
{
    size_t needed = argv->bytes + bytes, room = argv->room == 0 ? ROOM_FIRST : argv->room;
    if (needed + (argv->count + 1) * sizeof(uint64_t) > ARGUMENTS_BYTES_MAX)
        return -E2BIG;
    while (room < needed)
        room *= 2;
    if (room == argv->room)
        return 0;
    char *larger = realloc(argv->text, room);
    if (larger == NULL)
        return -ENOMEM;
    argv->text = larger;
    argv->room = room;
    return 0;
}

int64_t argv_add(struct argv *argv, const char *text)
{
    size_t bytes = strlen(text) + 1;
    int64_t error = make_room(argv, bytes);
    if (error != 0)
        return error;
    memcpy(argv->text + argv->bytes, text, bytes);
    argv->bytes += bytes;
    argv->count++;
    return 0;
}

int64_t argv_import(struct argv *argv, uint64_t at)
{
    size_t before = argv->bytes;
    int64_t error = 0;
    for (bool ended = false; error == 0 && !ended;) {
        char text[PAGE_BYTES];
        const int64_t length = program_take_text(text, at, sizeof text);
        ended = length >= 0;
        const size_t chunk = ended ? (size_t)length + 1 : sizeof text;
        if (length == -EFAULT)
            error = -EFAULT;
        else if (argv->bytes - before + chunk > ARGUMENT_BYTES_MAX)
            error = -E2BIG;
        else
            error = make_room(argv, chunk);
        if (error != 0)
            break;
        memcpy(argv->text + argv->bytes, text, chunk);
        argv->bytes += chunk;
        at += chunk;
    }
    if (error != 0)
        argv->bytes = before;
    argv->count += error == 0;
    return error;
}

int64_t argv_add_all(struct argv *argv, const char *const *list)
{
    int64_t error = 0;
    for (; list != NULL && *list != NULL && error == 0; list++)
        error = argv_add(argv, *list);
    return error;
}

int64_t argv_import_all(struct argv *argv, uint64_t list)
{
    int64_t error = 0;
    for (uint64_t at = 0; list != 0 && error == 0; list += sizeof at) {
        if (!program_take(&at, list, sizeof at))
            return -EFAULT;
        if (at == 0)
            break;
        error = argv_import(argv, at);
        if (error == 0 && argv->count % CHUNK_LOOKUPS == 0 && !pause_for_others())
            return -EINTR;
    }
    return error;
}

void argv_drop_first(struct argv *argv)
{
    if (argv->count == 0)
        return;
    size_t bytes = strlen(argv->text) + 1;
    argv->bytes -= bytes;
    memmove(argv->text, argv->text + bytes, argv->bytes);
    argv->count--;
}

int64_t argv_prepend(struct argv *argv, const char *text)
{
    size_t bytes = strlen(text) + 1;
    int64_t error = make_room(argv, bytes);
    if (error != 0)
        return error;
    memmove(argv->text + bytes, argv->text, argv->bytes);
    memcpy(argv->text, text, bytes);
    argv->bytes += bytes;
    argv->count++;
    return 0;
}

void argv_free(struct argv *argv)
{
    free(argv->text);
    *argv = (struct argv){.text = NULL};
}

#include "objects/linux/memory/texts.h"

#include <asm-generic/errno.h>
#include <stdlib.h>
#include <string.h>

#include "objects/linux/memory/frames.h"
#include "objects/linux/memory/limits.h"
#include "objects/linux/memory/pause.h"
#include "objects/linux/memory/program_memory.h"

#define ROOM_FIRST 4096u

/* For so many bytes more behind those that are there. */
static int64_t make_room(struct texts *texts, size_t bytes)
{
    size_t needed = texts->bytes + bytes, room = texts->room == 0 ? ROOM_FIRST : texts->room;
    if (needed + (texts->count + 1) * sizeof(uint64_t) > ARGUMENTS_BYTES_MAX)
        return -E2BIG;
    while (room < needed)
        room *= 2;
    if (room == texts->room)
        return 0;
    char *larger = realloc(texts->text, room);
    if (larger == NULL)
        return -ENOMEM;
    texts->text = larger;
    texts->room = room;
    return 0;
}

int64_t texts_add(struct texts *texts, const char *text)
{
    size_t bytes = strlen(text) + 1;
    int64_t error = make_room(texts, bytes);
    if (error != 0)
        return error;
    memcpy(texts->text + texts->bytes, text, bytes);
    texts->bytes += bytes;
    texts->count++;
    return 0;
}

int64_t texts_take(struct texts *texts, uint64_t at)
{
    size_t before = texts->bytes;
    int64_t error = 0;
    for (bool ended = false; error == 0 && !ended;) {
        size_t piece = PAGE_BYTES - at % PAGE_BYTES;
        const char *text = program_read(at, &piece);
        const char *end = text == NULL ? NULL : memchr(text, 0, piece);
        ended = end != NULL;
        piece = ended ? (size_t)(end - text) + 1 : piece;
        if (text == NULL)
            error = -EFAULT;
        else if (texts->bytes - before + piece > ARGUMENT_BYTES_MAX)
            error = -E2BIG;
        else
            error = make_room(texts, piece);
        if (error != 0)
            break;
        memcpy(texts->text + texts->bytes, text, piece);
        texts->bytes += piece;
        at += piece;
    }
    if (error != 0)
        texts->bytes = before;
    texts->count += error == 0;
    return error;
}

int64_t texts_add_all(struct texts *texts, const char *const *list)
{
    int64_t error = 0;
    for (; list != NULL && *list != NULL && error == 0; list++)
        error = texts_add(texts, *list);
    return error;
}

int64_t texts_take_all(struct texts *texts, uint64_t list)
{
    int64_t error = 0;
    for (uint64_t at = 0; list != 0 && error == 0; list += sizeof at) {
        if (!program_take(&at, list, sizeof at))
            return -EFAULT;
        if (at == 0)
            break;
        error = texts_take(texts, at);
        if (error == 0 && texts->count % PIECE_LOOKUPS == 0 && !pause_for_others())
            return -EINTR;
    }
    return error;
}

void texts_drop_first(struct texts *texts)
{
    if (texts->count == 0)
        return;
    size_t bytes = strlen(texts->text) + 1;
    texts->bytes -= bytes;
    memmove(texts->text, texts->text + bytes, texts->bytes);
    texts->count--;
}

int64_t texts_put_first(struct texts *texts, const char *text)
{
    size_t bytes = strlen(text) + 1;
    int64_t error = make_room(texts, bytes);
    if (error != 0)
        return error;
    memmove(texts->text + bytes, texts->text, texts->bytes);
    memcpy(texts->text, text, bytes);
    texts->bytes += bytes;
    texts->count++;
    return 0;
}

void texts_free(struct texts *texts)
{
    free(texts->text);
    *texts = (struct texts){.text = NULL};
}

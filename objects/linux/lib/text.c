#include "objects/linux/lib/text.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "objects/linux/lib/limits.h"

#define TEXT_BYTES_FIRST 1024

char *text_reserve(struct text *text, size_t bytes)
{
    size_t room = text->room == 0 ? TEXT_BYTES_FIRST : text->room;
    if (text->failed || bytes >= TEXT_BYTES_MAX - text->bytes) {
        text->failed = true;
        return NULL;
    }
    while (room - text->bytes <= bytes) /* and a zero */
        room *= 2;
    char *at = room == text->room ? text->at : realloc(text->at, room);
    if (at == NULL) {
        text->failed = true;
        return NULL;
    }
    text->at = at;
    text->room = room;
    return at + text->bytes;
}

void text_add(struct text *text, const char *format, ...)
{
    va_list arguments, again;
    va_start(arguments, format);
    va_copy(again, arguments);
    int bytes = vsnprintf(NULL, 0, format, arguments);
    char *at = bytes < 0 ? NULL : text_reserve(text, (size_t)bytes);
    if (at != NULL)
        text->bytes += (size_t)vsnprintf(at, (size_t)bytes + 1, format, again);
    va_end(again);
    va_end(arguments);
}

void text_fill(struct text *text, size_t first, size_t bytes)
{
    size_t wanted = first + bytes > text->bytes ? first + bytes - text->bytes : 0;
    char *at = text_reserve(text, wanted);
    if (at == NULL)
        return;
    memset(at, ' ', wanted);
    at[wanted] = 0;
    text->bytes += wanted;
}

void text_free(struct text *text)
{
    free(text->at);
    *text = (struct text){0};
}

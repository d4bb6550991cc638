/* A growable string buffer on the Linux layer's heap. */
#ifndef OBJECTS_LINUX_LIB_TEXT_H
#define OBJECTS_LINUX_LIB_TEXT_H

#include <stdbool.h>
#include <stddef.h>

/* Zeros: it is empty. */
struct text {
    char *at; /* NUL-terminated; NULL: nothing was written */
    size_t bytes, room;
    bool failed; /* truncated: out of memory, or over TEXT_BYTES_MAX */
};

__attribute__((format(printf, 2, 3))) void text_add(struct text *text, const char *format, ...);
/* Pad with spaces to a width of `bytes` from offset `first`. */
void text_fill(struct text *text, size_t first, size_t bytes);
/* Returns space for `bytes` more; the caller fills it and updates the length. NULL: no room. */
char *text_reserve(struct text *text, size_t bytes);
void text_free(struct text *text);

#endif

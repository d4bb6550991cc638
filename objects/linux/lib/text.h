/* A growable string buffer on the Linux layer's heap. */
#ifndef OBJECTS_LINUX_LIB_TEXT_H
#define OBJECTS_LINUX_LIB_TEXT_H

#include <stdbool.h>
#include <stddef.h>

/* Zeros: it is empty. */
struct text {
    char *at; /* NUL-terminated; NULL: nothing was written */
    size_t bytes, room;
    bool failed; /* there was no memory, or no more was allowed: a part is missing */
};

__attribute__((format(printf, 2, 3))) void text_add(struct text *text, const char *format, ...);
/* Pad with spaces to a width of `bytes` from offset `first`. */
void text_fill(struct text *text, size_t first, size_t bytes);
/* Room for so many more bytes, which the caller writes and counts. NULL: there is none. */
char *text_reserve(struct text *text, size_t bytes);
void text_free(struct text *text);

#endif

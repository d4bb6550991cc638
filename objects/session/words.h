/* Tokeniser for a connection's first line. No state, no I/O. */
#ifndef OBJECTS_WORDS_H
#define OBJECTS_WORDS_H

#include <stdbool.h>
#include <stddef.h>

struct words {
    const char *at, *end;
};

struct word {
    const char *text; /* points into the line */
    size_t bytes;
};

/* Start on a line, given without its LF. A trailing CR is dropped. */
struct words words_of(const char *line, size_t bytes);

/* Consume the next word. False: there is none. */
bool words_take(struct words *words, struct word *word);
bool words_end(struct words *words);

bool word_is(struct word word, const char *text);
/* Strip the prefix `text` from the word. False: it has no such prefix. */
bool word_skip(struct word *word, const char *text);
/* Parse a decimal number of at most nine digits. */
bool word_number(struct word word, size_t *number);
/* Parse COLSxROWS. */
bool word_size(struct word word, unsigned *columns, unsigned *rows);

#endif

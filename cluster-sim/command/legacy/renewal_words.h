/* What an old world told of its objects (renewal_objects.h), word by word. */
#ifndef EIDOLON_COMMAND_RENEWAL_WORDS_H
#define EIDOLON_COMMAND_RENEWAL_WORDS_H

#include <stdbool.h>

#include "cluster-sim/command/legacy/renewal_objects.h"

/* In both worlds, while they are at it. */
#define RENEWAL_SESSION "eidolon-renewal"

/* The two Python sources, each with a zero behind it. */
extern const char renewal_out_source[], renewal_in_source[];

struct renewal_word {
    const char *text;
    size_t bytes;
};

struct renewal_line {
    const char *at, *end;
};

/* Give the object of that key a number, if it has none. False: no memory. */
MUST_CHECK bool renewal_add(struct renewal_objects *objects, uint64_t key, uint32_t parent);

/* Take in the lines of the objects `from` to `to` - 1 from the file, and number what they name.
 * CORRUPT: they are something else, or not all there. NO_MEMORY. */
MUST_CHECK enum status renewal_take(struct renewal_objects *objects, uint32_t from, uint32_t to);

/* What follows the kind of object `number`. */
struct renewal_line renewal_line(const struct renewal_objects *objects, uint32_t number);

/* False: the line is over. */
bool renewal_next_word(struct renewal_line *line, struct renewal_word *word);

/* Is it `@KEY`? */
bool renewal_word_key(struct renewal_word word, uint64_t *key);

/* The object that the word names. False: it names none. */
bool renewal_find(const struct renewal_objects *objects, struct renewal_word word,
                  uint32_t *number);

/* A text among the objects, as far as it fits. False: it is none, or was left out. */
bool renewal_text(const struct renewal_objects *objects, uint32_t number, char *text, size_t bytes);

#endif

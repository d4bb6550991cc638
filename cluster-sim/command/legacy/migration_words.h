/* What an old world told of its objects (migration_objects.h), word by word. */
#ifndef EIDOLON_COMMAND_LEGACY_MIGRATION_WORDS_H
#define EIDOLON_COMMAND_LEGACY_MIGRATION_WORDS_H

#include <stdbool.h>

#include "cluster-sim/command/legacy/migration_objects.h"

/* In both worlds, while they are at it. */
#define MIGRATION_SESSION "eidolon-renewal"

/* The two Python sources, each with a zero behind it. */
extern const char migration_out_source[], migration_in_source[];

struct migration_word {
    const char *text;
    size_t bytes;
};

struct migration_line {
    const char *at, *end;
};

/* Give the object of that key a number, if it has none. False: no memory. */
MUST_CHECK bool migration_add(struct migration_objects *objects, uint64_t key, uint32_t parent);

/* Take in the lines of the objects `from` to `to` - 1 from the file, and number what they name.
 * CORRUPT: they are something else, or not all there. NO_MEMORY. */
MUST_CHECK enum status migration_take(struct migration_objects *objects, uint32_t from,
                                      uint32_t to);

/* What follows the kind of object `number`. */
struct migration_line migration_line(const struct migration_objects *objects, uint32_t number);

/* False: the line is over. */
bool migration_next_word(struct migration_line *line, struct migration_word *word);

/* Is it `@KEY`? */
bool migration_word_key(struct migration_word word, uint64_t *key);

/* The object that the word names. False: it names none. */
bool migration_find(const struct migration_objects *objects, struct migration_word word,
                    uint32_t *number);

/* A text among the objects, as far as it fits. False: it is none, or was left out. */
bool migration_text(const struct migration_objects *objects, uint32_t number, char *text,
                    size_t bytes);

#endif

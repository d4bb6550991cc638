/* Parses an old world's export (migration_objects.h): a line of words for each object. */
#ifndef EIDOLON_COMMAND_LEGACY_MIGRATION_WORDS_H
#define EIDOLON_COMMAND_LEGACY_MIGRATION_WORDS_H

#include <stdbool.h>

#include "cluster-sim/command/legacy/migration_objects.h"

/* The temporary session that runs the script in each world. */
#define MIGRATION_SESSION "eidolon-renewal"

/* The two Python scripts, NUL-terminated. */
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

/* Index the file's lines for the objects `from` to `to` - 1, and number the objects that they refer
 * to. CORRUPT: lines are malformed or missing. NO_MEMORY. */
MUST_CHECK enum status migration_take(struct migration_objects *objects, uint32_t from,
                                      uint32_t to);

/* The line of object `number`, after its kind. */
struct migration_line migration_line(const struct migration_objects *objects, uint32_t number);

/* False: end of line. */
bool migration_next_word(struct migration_line *line, struct migration_word *word);

/* Is it `@KEY`? */
bool migration_word_key(struct migration_word word, uint64_t *key);

/* The object that the word names. False: it names none. */
bool migration_find(const struct migration_objects *objects, struct migration_word word,
                    uint32_t *number);

/* Copy a string object, truncated to fit. False: it is no string, or was omitted. */
bool migration_text(const struct migration_objects *objects, uint32_t number, char *text,
                    size_t bytes);

#endif

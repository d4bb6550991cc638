/* Random numbers, digests and their text forms. */
#ifndef OBJECTS_PROGRAMS_RELAY_KEYS_H
#define OBJECTS_PROGRAMS_RELAY_KEYS_H

#include <stdbool.h>

#include "include/machine.h"
#include "objects/programs/relay/format.h"

/* Has only `entropy`. Each call asks the kernel, so no number repeats after a rewind. */
extern const struct machine keys_machine;

void keys_random(void *data, size_t bytes);
/* Never 0. */
uint64_t keys_random_number(void);

/* BLAKE2b. `key` has DIGEST_BYTES, or is NULL. */
void keys_digest(const uint8_t *key, const void *data, size_t bytes, uint8_t digest[DIGEST_BYTES]);

/* Returns `text`, which needs 2 * bytes + 1. */
char *hex_format(const void *data, size_t bytes, char *text);
/* False: `text` is not exactly 2 * bytes lowercase digits. */
MUST_CHECK bool hex_parse(const char *text, void *data, size_t bytes);
MUST_CHECK bool token_parse(const char *text, struct token *token);

#endif

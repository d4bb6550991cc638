/* Sizes and durations as people read and write them. */
#ifndef EIDOLON_COMMAND_BASE_AMOUNT_H
#define EIDOLON_COMMAND_BASE_AMOUNT_H

#include <stdbool.h>
#include <stdint.h>

#include "include/status.h"

enum { AMOUNT_BYTES = 32 };

/* `512M`, `200G` or `1T`, also as `200GB` or `200GiB`, all in powers of two; a bare number is MiB.
 * False: `text` is none of these, or has more than nine digits as MiB. */
MUST_CHECK bool amount_parse_mib(const char *text, unsigned *mib);

/* `90s`, `2m`, `2min`, `1h30m`, `1d` or `500ms`. False: `text` is none of these, has no unit, or
 * has more than nine digits in a row. */
MUST_CHECK bool amount_parse_ms(const char *text, uint64_t *ms);

/* `118 MiB`, `1.5 GiB`, `200 GiB`. Returns `text`. */
const char *amount_of_bytes(uint64_t bytes, char text[AMOUNT_BYTES]);
/* `40 s`, `12 min`, `5 h`, `3 days`; at least a second. Returns `text`. */
const char *amount_of_time(uint64_t ms, char text[AMOUNT_BYTES]);

/* How long `left` takes if `done`, which is not 0, took `elapsed_ms`. */
uint64_t amount_left_ms(uint64_t done, uint64_t left, uint64_t elapsed_ms);

#endif

/* Times as people type them, by this machine's clock and zone. */
#ifndef EIDOLON_COMMAND_WHEN_H
#define EIDOLON_COMMAND_WHEN_H

#include <stdbool.h>
#include <stdint.h>
#include <time.h>

#include "include/status.h"

/* The range of Unix times that a text covers: `2026-01-31` is a day, `22:00` a minute. */
struct when {
    time_t first, last;
};

/* Parse an age (`90m`; s, m, h, d), a date (`2026-01-31`), a date and time (`2026-01-31 22:00`,
 * seconds optional), or a time (`22:00`), meaning the last one before `now`. False: invalid. */
MUST_CHECK bool when_parse(const char *text, time_t now, struct when *when);

/* Parse a duration, written as an age is. False: invalid. */
MUST_CHECK bool when_parse_duration(const char *text, uint64_t *seconds);

#endif

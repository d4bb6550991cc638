/* Times as people type them, by this machine's clock and zone. */
#ifndef EIDOLON_COMMAND_WHEN_H
#define EIDOLON_COMMAND_WHEN_H

#include <stdbool.h>
#include <time.h>

#include "include/status.h"

/* All seconds that a text may mean: `2026-01-31` is a day long, `22:00` a minute. Since 1970. */
struct when {
    time_t first, last;
};

/* How long ago (`90m`; s, m, h, d), a day (`2026-01-31`), a time of it (`2026-01-31 22:00`, also
 * with seconds), or a time alone (`22:00`): the last one before `now`. False: anything else. */
MUST_CHECK bool when_parse(const char *text, time_t now, struct when *when);

#endif

/* A moment for people: when it was, and how long ago. */
#ifndef EIDOLON_COMMAND_MOMENT_H
#define EIDOLON_COMMAND_MOMENT_H

#include <stdint.h>

enum { MOMENT_BYTES = 96 };

/* `2026-01-31 12:00:00, 3 hours ago`, of `seconds` since 1970, by this machine's clock and zone.
 * Returns `text`. */
const char *moment_text(uint64_t seconds, char text[MOMENT_BYTES]);

#endif

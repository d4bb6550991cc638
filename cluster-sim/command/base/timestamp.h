/* Formats a time for display, with its age. */
#ifndef EIDOLON_COMMAND_BASE_TIMESTAMP_H
#define EIDOLON_COMMAND_BASE_TIMESTAMP_H

#include <stdint.h>

enum { TIMESTAMP_BYTES = 96 };

/* `2026-01-31 12:00:00, 3 hours ago`, of `seconds` since 1970, by this machine's clock and zone.
 * Returns `text`. */
const char *timestamp_text(uint64_t seconds, char text[TIMESTAMP_BYTES]);

#endif

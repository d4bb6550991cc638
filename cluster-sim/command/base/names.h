/* Converts between file names, which are any bytes, and object names, which are UTF-8. Invalid
 * bytes map to U+DC80..U+DCFF, as with Python's surrogateescape, so every name round-trips. */
#ifndef EIDOLON_COMMAND_NAMES_H
#define EIDOLON_COMMAND_NAMES_H

#include <stdbool.h>
#include <stddef.h>

#include "include/status.h"

/* Both write a NUL-terminated string to `to`. False: it does not fit. */
MUST_CHECK bool name_to_world(const char *name, char *to, size_t bytes_max);
MUST_CHECK bool name_from_world(const char *name, char *to, size_t bytes_max);

/* The length of the UTF-8 sequence at `name`; 0: it is invalid. */
MUST_CHECK size_t name_character_bytes(const char *name);

#endif

/* File names as names of objects, and back.
 *
 * A name on this host is any bytes, one in the world is UTF-8. Bytes that are none become U+DC80 to
 * U+DCFF, as Python's do (surrogateescape), so that every name comes back as it went. */
#ifndef EIDOLON_COMMAND_NAMES_H
#define EIDOLON_COMMAND_NAMES_H

#include <stdbool.h>
#include <stddef.h>

#include "include/status.h"

/* Both write a text with its zero byte into `to`. False: it does not fit. */
MUST_CHECK bool name_to_world(const char *name, char *to, size_t bytes_max);
MUST_CHECK bool name_from_world(const char *name, char *to, size_t bytes_max);

/* Bytes of the character at `name`, in UTF-8 as the standard has it; 0: it is none. */
MUST_CHECK size_t name_character_bytes(const char *name);

#endif

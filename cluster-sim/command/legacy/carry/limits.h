/* The bounds of this room. */
#ifndef EIDOLON_COMMAND_CARRY_LIMITS_H
#define EIDOLON_COMMAND_CARRY_LIMITS_H

#include <assert.h>

#include "cluster-sim/command/base/limits.h"

enum {
    CARRY_PIECE_BYTES = 128 << 10, /* of one request: few round trips, and each is one commit */
    CARRY_LISTED_MAX = 50,         /* of what cannot come: about a screen */
    /* What the new world needs while it makes objects. The word of a number in a dict takes most. */
    CARRY_OBJECT_BYTES = 300, /* its line, its places in tables, and itself */
    CARRY_WORD_BYTES = 80,
    CARRY_OBJECTS_MIB_LEAST = 16, /* that fit the least world */
};

static_assert(CARRY_PIECE_BYTES + 1024 < COMMAND_SOURCE_BYTES_MAX, "a piece is one `exec`");

#endif

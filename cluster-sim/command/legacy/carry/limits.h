/* Limits of the import into CPython. */
#ifndef EIDOLON_COMMAND_CARRY_LIMITS_H
#define EIDOLON_COMMAND_CARRY_LIMITS_H

#include <assert.h>

#include "cluster-sim/command/base/limits.h"

enum {
    CARRY_PIECE_BYTES = 128 << 10, /* of one request: few round trips, and each is one commit */
    CARRY_LISTED_MAX = 50,         /* skipped objects listed: about a screen */
    /* Memory that the import needs, by object and by word. A number in a dict is the worst word. */
    CARRY_OBJECT_BYTES = 300, /* its line, its table slots, and itself */
    CARRY_WORD_BYTES = 80,
    CARRY_OBJECTS_MIB_LEAST = 16, /* of objects fit the smallest world */
};

static_assert(CARRY_PIECE_BYTES + 1024 < COMMAND_SOURCE_BYTES_MAX, "a piece is one `exec`");

#endif

/* Finds the known words that a mistyped one may stand for. */
#ifndef EIDOLON_COMMAND_BASE_NEAREST_H
#define EIDOLON_COMMAND_BASE_NEAREST_H

#include <limits.h>

enum { NEAREST_NONE = INT_MAX };

/* How far `typed` is from `known`. 0: equal, but for case and leading dashes. 1: it is the first
 * three or more letters. Then two for each letter that is wrong, missing, extra or swapped with
 * its neighbour. NEAREST_NONE: more than two letters are, or more than half of them. */
unsigned nearest_distance(const char *typed, const char *known);

/* The best candidates so far. Start with all zeros. */
struct nearest {
    unsigned count, distance;
    char text[PATH_MAX]; /* as in "`start` or `status`"; those that do not fit are left out */
};

/* Keep `shown`, if no earlier candidate is nearer than `known` is to `typed`. */
void nearest_offer(struct nearest *nearest, const char *typed, const char *known,
                   const char *shown);

#endif

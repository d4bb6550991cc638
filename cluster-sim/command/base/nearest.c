#include "cluster-sim/command/base/nearest.h"

#include <ctype.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>

enum { COMPARED_BYTES_MAX = 64, TYPOS_MAX = 2, PREFIX_BYTES_MIN = 3, CANDIDATES_MAX = 5 };

static bool is_same(char one, char other)
{
    return tolower((unsigned char)one) == tolower((unsigned char)other);
}

/* The optimal string alignment distance. */
static unsigned count_typos(const char *typed, unsigned rows, const char *known, unsigned columns)
{
    unsigned cost[COMPARED_BYTES_MAX + 1][COMPARED_BYTES_MAX + 1];
    for (unsigned row = 0; row <= rows; row++) {
        for (unsigned column = 0; column <= columns; column++) {
            unsigned least = row + column;
            if (row > 0 && column > 0) {
                least = MIN(cost[row - 1][column], cost[row][column - 1]) + 1;
                least = MIN(least, cost[row - 1][column - 1] +
                                       !is_same(typed[row - 1], known[column - 1]));
            }
            if (row > 1 && column > 1 && is_same(typed[row - 1], known[column - 2]) &&
                is_same(typed[row - 2], known[column - 1])) {
                least = MIN(least, cost[row - 2][column - 2] + 1);
            }
            cost[row][column] = least;
        }
    }
    return cost[rows][columns];
}

unsigned nearest_distance(const char *typed, const char *known)
{
    typed += strspn(typed, "-");
    known += strspn(known, "-");
    const size_t rows = strlen(typed), columns = strlen(known);
    if (strcasecmp(typed, known) == 0) {
        return 0;
    }
    if (rows >= PREFIX_BYTES_MIN && strncasecmp(typed, known, rows) == 0) {
        return 1;
    }
    if (rows > COMPARED_BYTES_MAX || columns > COMPARED_BYTES_MAX) {
        return NEAREST_NONE;
    }
    const unsigned typos = count_typos(typed, (unsigned)rows, known, (unsigned)columns);
    return typos <= MIN(TYPOS_MAX, rows / 2) ? 2 * typos : NEAREST_NONE;
}

void nearest_offer(struct nearest *nearest, const char *typed, const char *known, const char *shown)
{
    char quoted[sizeof nearest->text];
    const unsigned distance = nearest_distance(typed, known);
    if (distance == NEAREST_NONE || (nearest->count > 0 && distance > nearest->distance)) {
        return;
    }
    if (nearest->count == 0 || distance < nearest->distance) {
        *nearest = (struct nearest){.distance = distance};
    }
    const size_t used = strlen(nearest->text);
    const size_t bytes = (size_t)snprintf(quoted, sizeof quoted, "`%s`", shown);
    if (nearest->count < CANDIDATES_MAX && used + bytes + sizeof " or " <= sizeof quoted &&
        strstr(nearest->text, quoted) == NULL) {
        memcpy(stpcpy(nearest->text + used, used > 0 ? " or " : ""), quoted, bytes + 1);
        nearest->count++;
    }
}

/* Decimal numbers in requests. There is no sign and no white space. Failure changes nothing. */
#ifndef EIDOLON_DECIMAL_H
#define EIDOLON_DECIMAL_H

#include <stdbool.h>
#include <stdint.h>

/* Consume a number of at most `max`, and the byte `end` that must follow it. A NUL stays. */
bool decimal_take(const char **text, uint64_t max, char end, uint64_t *number);

/* The same for all of `text`. */
static inline bool decimal_parse(const char *text, uint64_t max, uint64_t *number)
{
    return decimal_take(&text, max, '\0', number);
}

#endif

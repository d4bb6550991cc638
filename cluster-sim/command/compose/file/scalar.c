#include "cluster-sim/command/compose/file/scalar.h"

#include <ctype.h>
#include <errno.h>
#include <float.h>
#include <math.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster-sim/command/compose/file/text.h"

static const char *typed_integer(struct reader *reader, const char *text)
{
    const bool negative = *text == '-';
    text += *text == '-' || *text == '+';
    const int prefix = text[0] == '0' ? tolower((unsigned char)text[1]) : 0;
    const int base = prefix == 'o' ? 8 : prefix == 'b' ? 2 : 0;
    text += base != 0 ? 2 : 0;
    char *end;
    errno = 0;
    const unsigned long long number = strtoull(text, &end, base);
    if (!isdigit((unsigned char)*text) || *end != 0 || errno != 0 ||
        (negative && number > (uint64_t)INT64_MAX + 1)) {
        return NULL;
    }
    return reader_format(reader, "%s%llu", negative && number != 0 ? "-" : "", number);
}

/* Go's %v: the fewest digits that identify the number, with an exponent where %g has one. */
static const char *typed_float(struct reader *reader, const char *text)
{
    char *end, shortest[32];
    const double number = strtod(text, &end);
    if (!text_consists_of(text, TEXT_DIGITS "+-.eE") || *end != 0 || !isfinite(number)) {
        return NULL;
    }
    int decimals = 0;
    for (; decimals < DBL_DECIMAL_DIG; decimals++) {
        (void)snprintf(shortest, sizeof shortest, "%.*e", decimals, number);
        if (strtod(shortest, NULL) == number) {
            break;
        }
    }
    const int exponent = atoi(strchr(shortest, 'e') + 1);
    if (exponent < -4 || exponent >= 6) {
        return reader_format(reader, "%s", shortest);
    }
    return reader_format(reader, "%.*f", decimals > exponent ? decimals - exponent : 0, number);
}

bool scalar_is_null(const char *text)
{
    return *text == 0 || text_is_among(text, "~, null, Null, NULL");
}

const char *scalar_typed(struct reader *reader, const char *text)
{
    if (text_is_among(text, "true, True, TRUE")) {
        return "true";
    }
    if (text_is_among(text, "false, False, FALSE")) {
        return "false";
    }
    if (strspn(text, TEXT_DIGITS "+-.") == 0) {
        return NULL;
    }
    char *digits = reader_allocate(reader, strlen(text) + 1);
    for (char *end = digits; *text != 0; text++) {
        if (*text != '_') {
            *end++ = *text;
        }
    }
    const char *integer = typed_integer(reader, digits);
    return integer != NULL ? integer : typed_float(reader, digits);
}

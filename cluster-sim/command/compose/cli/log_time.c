#include "cluster-sim/command/compose/cli/log_time.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#define MS_MAX 1e14 /* its year has four digits */

/* Returns the rest. NULL: there is no plain decimal number. */
static const char *take_decimal(const char *text, double *number)
{
    char *end;
    *number = strtod(text, &end);
    return end > text && end == text + strspn(text, "0123456789.") ? end : NULL;
}

static bool subtract_age(const char *text, double *ms)
{
    static const struct {
        const char *name;
        double ms;
    } units[] = {{"ns", 1e-6}, {"us", 1e-3}, {"ms", 1}, {"s", 1e3}, {"m", 6e4}, {"h", 36e5}};
    enum { UNITS = sizeof units / sizeof *units };
    for (double count; (text = take_decimal(text, &count)) != NULL;) {
        size_t at = 0;
        while (at < UNITS && strncmp(text, units[at].name, strlen(units[at].name)) != 0) {
            at++;
        }
        if (at == UNITS) {
            return false;
        }
        *ms -= count * units[at].ms;
        text += strlen(units[at].name);
        if (*text == 0) {
            return true;
        }
    }
    return false;
}

static bool parse_date(const char *text, double *ms)
{
    static const char *const fields[] = {"T%H", ":%M", ":%S"};
    struct tm parts = {.tm_isdst = -1}, zone = {0};
    double fraction = 0;
    size_t at = 0;
    text = strptime(text, "%Y-%m-%d", &parts);
    for (; at < 3 && text != NULL && *text == *fields[at]; at++) {
        text = strptime(text, fields[at], &parts);
    }
    text = at == 3 && text != NULL && *text == '.' ? take_decimal(text, &fraction) : text;
    const bool has_zone = text != NULL && *text != 0;
    text = has_zone ? strptime(text, "%z", &zone) : text;
    const int day = parts.tm_mday;
    const time_t seconds = has_zone ? timegm(&parts) - zone.tm_gmtoff : mktime(&parts);
    *ms = (double)seconds * 1000 + fraction * 1000;
    return text != NULL && *text == 0 && parts.tm_mday == day;
}

bool log_time_parse(const char *text, int64_t now_ms, int64_t *ms)
{
    double seconds, result = (double)now_ms;
    const char *rest = take_decimal(text, &seconds);
    if (rest != NULL && *rest == 0) {
        result = seconds * 1000;
    } else if (!subtract_age(text, &result) && !parse_date(text, &result)) {
        return false;
    }
    *ms = (int64_t)(result < 1 ? 1 : result > MS_MAX ? MS_MAX : result);
    return true;
}

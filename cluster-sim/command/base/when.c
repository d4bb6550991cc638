#include "cluster-sim/command/base/when.h"

#include "cluster-sim/command/base/amount.h"

bool when_parse_duration(const char *text, uint64_t *seconds)
{
    uint64_t ms;
    if (!amount_parse_ms(text, &ms) || ms % 1000 != 0) {
        return false;
    }
    *seconds = ms / 1000;
    return true;
}

static bool parse_age(const char *text, time_t now, struct when *when)
{
    uint64_t seconds;
    if (!when_parse_duration(text, &seconds)) {
        return false;
    }
    when->first = when->last = now - (time_t)seconds;
    return true;
}

static time_t seconds_of(struct tm parts)
{
    parts.tm_isdst = -1;
    return mktime(&parts);
}

static bool parse_clock(const char *text, time_t now, struct when *when)
{
    static const struct {
        const char *form;
        bool has_day;
        int seconds; /* that it is long; 0: a day, whatever the clocks do then */
    } forms[] = {{"%Y-%m-%d", true, 0},          {"%Y-%m-%d %H:%M", true, 60},
                 {"%Y-%m-%d %H:%M:%S", true, 1}, {"%Y-%m-%dT%H:%M:%S", true, 1},
                 {"%H:%M", false, 60},           {"%H:%M:%S", false, 1}};
    for (unsigned at = 0; at < sizeof forms / sizeof forms[0]; at++) {
        struct tm parts;
        if (localtime_r(&now, &parts) == NULL) {
            return false;
        }
        parts.tm_hour = parts.tm_min = parts.tm_sec = 0;
        const char *end = strptime(text, forms[at].form, &parts);
        if (end == NULL || *end != 0) {
            continue;
        }
        parts.tm_mday -= !forms[at].has_day && seconds_of(parts) > now;
        when->first = seconds_of(parts);
        parts.tm_mday++;
        when->last =
            (forms[at].seconds == 0 ? seconds_of(parts) : when->first + forms[at].seconds) - 1;
        return when->first >= 0;
    }
    return false;
}

bool when_parse(const char *text, time_t now, struct when *when)
{
    return parse_age(text, now, when) || parse_clock(text, now, when);
}

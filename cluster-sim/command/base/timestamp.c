#include "cluster-sim/command/base/timestamp.h"

#include <stdio.h>
#include <time.h>

/* `3 hours`, of what lies so many seconds back. */
static void format_age(uint64_t seconds, char text[32])
{
    static const struct {
        const char *name;
        uint64_t seconds;
    } units[] = {{"day", 86400}, {"hour", 3600}, {"minute", 60}, {"second", 1}};
    unsigned at = 0;
    while (at < 3 && seconds < 2 * units[at].seconds) {
        at++;
    }
    uint64_t count = seconds / units[at].seconds;
    (void)snprintf(text, 32, "%llu %s%s", (unsigned long long)count, units[at].name,
                   count == 1 ? "" : "s");
}

const char *timestamp_text(uint64_t seconds, char text[TIMESTAMP_BYTES])
{
    char when[48] = "?", age[32];
    time_t instant = (time_t)seconds, now = time(NULL);
    struct tm parts;
    if (localtime_r(&instant, &parts) != NULL) {
        strftime(when, sizeof when, "%Y-%m-%d %H:%M:%S", &parts);
    }
    format_age(now > instant ? (uint64_t)(now - instant) : 0, age);
    (void)snprintf(text, TIMESTAMP_BYTES, "%s, %s ago", when, age);
    return text;
}

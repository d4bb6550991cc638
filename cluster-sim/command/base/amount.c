#include "cluster-sim/command/base/amount.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

bool amount_parse_mib(const char *text, unsigned *mib)
{
    static const char units[] = "MGT";
    const size_t digits = strspn(text, "0123456789");
    const char *rest = text + digits;
    const char *unit = *rest == 0 ? units : strchr(units, toupper((unsigned char)*rest++));
    if (digits == 0 || digits > 9 || unit == NULL ||
        (*rest != 0 && strcasecmp(rest, "B") != 0 && strcasecmp(rest, "iB") != 0)) {
        return false;
    }
    const uint64_t value = strtoull(text, NULL, 10) << 10 * (unit - units);
    if (value > 999999999) {
        return false;
    }
    *mib = (unsigned)value;
    return true;
}

bool amount_parse_ms(const char *text, uint64_t *ms)
{
    static const struct {
        const char *name;
        unsigned ms;
    } units[] = {{"d", 86400000}, {"h", 3600000}, {"min", 60000},
                 {"m", 60000},    {"s", 1000},    {"ms", 1}};
    uint64_t sum = 0;
    bool has_any = false;
    for (unsigned at = 0; at < sizeof units / sizeof units[0]; at++) {
        const size_t digits = strspn(text, "0123456789");
        const size_t letters = strcspn(text + digits, "0123456789");
        if (digits > 0 && digits <= 9 && letters == strlen(units[at].name) &&
            memcmp(text + digits, units[at].name, letters) == 0) {
            sum += strtoull(text, NULL, 10) * units[at].ms;
            text += digits + letters;
            has_any = true;
        }
    }
    if (!has_any || *text != 0) {
        return false;
    }
    *ms = sum;
    return true;
}

const char *amount_of_bytes(uint64_t bytes, char text[AMOUNT_BYTES])
{
    const unsigned long long mib = bytes >> 20, tenths = (mib * 10 + 512) >> 10;
    if (mib < 1024) {
        (void)snprintf(text, AMOUNT_BYTES, "%llu MiB", mib);
    } else if (tenths % 10 == 0) {
        (void)snprintf(text, AMOUNT_BYTES, "%llu GiB", tenths / 10);
    } else {
        (void)snprintf(text, AMOUNT_BYTES, "%llu.%llu GiB", tenths / 10, tenths % 10);
    }
    return text;
}

const char *amount_of_time(uint64_t ms, char text[AMOUNT_BYTES])
{
    static const struct {
        const char *name;
        unsigned seconds;
    } units[] = {{"days", 86400}, {"h", 3600}, {"min", 60}, {"s", 1}};
    const unsigned long long seconds = ms < 1000 ? 1 : ms / 1000;
    unsigned at = 0;
    while (units[at].seconds > 1 && seconds / 2 < units[at].seconds) {
        at++;
    }
    (void)snprintf(text, AMOUNT_BYTES, "%llu %s",
                   (seconds + units[at].seconds / 2) / units[at].seconds, units[at].name);
    return text;
}

uint64_t amount_left_ms(uint64_t done, uint64_t left, uint64_t elapsed_ms)
{
    const double ms = (double)elapsed_ms * (double)left / (double)done;
    return ms < (double)INT64_MAX ? (uint64_t)ms : INT64_MAX;
}

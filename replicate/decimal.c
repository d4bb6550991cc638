#include "replicate/decimal.h"

bool decimal_take(const char **text, uint64_t max, char end, uint64_t *number)
{
    const char *at = *text;
    uint64_t value = 0;
    for (; *at >= '0' && *at <= '9'; at++) {
        const uint64_t digit = (uint64_t)(*at - '0');
        if (digit > max || value > (max - digit) / 10) {
            return false;
        }
        value = 10 * value + digit;
    }
    if (at == *text || *at != end) {
        return false;
    }
    *text = at + (end != '\0');
    *number = value;
    return true;
}

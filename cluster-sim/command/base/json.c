#include "cluster-sim/command/base/json.h"

#include <stdio.h>
#include <time.h>

void json_quoted(const char *text)
{
    putchar('"');
    for (; *text != 0; text++) {
        unsigned char byte = (unsigned char)*text;
        if (byte == '"' || byte == '\\') {
            printf("\\%c", byte);
        } else if (byte < 0x20) {
            printf("\\u%04x", byte);
        } else {
            putchar(byte);
        }
    }
    putchar('"');
}

void json_string_field(const char *key, const char *text, bool known)
{
    printf(",\"%s\":", key);
    if (known) {
        json_quoted(text);
    } else {
        printf("null");
    }
}

void json_number_field(const char *key, uint64_t number, bool known)
{
    if (known) {
        printf(",\"%s\":%llu", key, (unsigned long long)number);
    } else {
        printf(",\"%s\":null", key);
    }
}

void json_time_field(const char *key, uint64_t time_ms, bool known)
{
    time_t seconds = (time_t)(time_ms / 1000);
    char second[32], moment[48];
    struct tm utc;
    known = known && gmtime_r(&seconds, &utc) != NULL &&
            strftime(second, sizeof second, "%Y-%m-%dT%H:%M:%S", &utc) > 0;
    if (known) {
        (void)snprintf(moment, sizeof moment, "%s.%03uZ", second, (unsigned)(time_ms % 1000));
    }
    json_string_field(key, known ? moment : "", known);
}

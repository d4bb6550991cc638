#include "cluster-sim/command/base/json.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "include/check.h"

/* Control characters and bytes above ASCII pass through Jansson as U+0100 plus their value. */
json_t *json_text(const char *text, bool known)
{
    if (!known) {
        return json_null();
    }
    char *encoded = malloc(2 * strlen(text) + 1), *end = encoded;
    CHECK(encoded != NULL);
    for (const uint8_t *at = (const uint8_t *)text; *at != 0; at++) {
        if (*at < ' ' || *at >= 0x80) {
            *end++ = (char)(0xc4 | *at >> 6);
            *end++ = (char)(0x80 | (*at & 0x3f));
        } else {
            *end++ = (char)*at;
        }
    }
    *end = 0;
    json_t *value = json_string(encoded);
    free(encoded);
    return value;
}

json_t *json_unsigned(uint64_t number, bool known)
{
    return known ? json_integer((json_int_t)number) : json_null();
}

json_t *json_time(uint64_t time_ms, bool known)
{
    time_t seconds = (time_t)(time_ms / 1000);
    char second[32];
    struct tm utc;
    known = known && gmtime_r(&seconds, &utc) != NULL &&
            strftime(second, sizeof second, "%Y-%m-%dT%H:%M:%S", &utc) > 0;
    return known ? json_sprintf("%s.%03uZ", second, (unsigned)(time_ms % 1000)) : json_null();
}

void json_put(json_t *object, const char *key, json_t *value)
{
    const int result = json_object_set_new(object, key, value);
    CHECK(result == 0);
}

void json_append(json_t *array, json_t *value)
{
    const int result = json_array_append_new(array, value);
    CHECK(result == 0);
}

json_t *json_append_object(json_t *array)
{
    json_t *object = json_object();
    json_append(array, object);
    return object;
}

/* Undoes the encoding of json_text and the cast of json_unsigned. */
void json_print(json_t *value)
{
    char *text = json_dumps(value, JSON_COMPACT | JSON_ENCODE_ANY);
    bool is_in_string = false;
    CHECK(text != NULL);
    for (char *at = text; *at != 0;) {
        if (*at == '-' && !is_in_string) {
            printf("%llu", strtoull(at, &at, 10));
        } else if ((*at & 0xfc) == 0xc4) {
            const int byte = (at[0] & 3) << 6 | (at[1] & 0x3f);
            printf(byte < ' ' ? "\\u%04x" : "%c", byte);
            at += 2;
        } else if (*at == '\\') {
            printf("%.2s", at);
            at += 2;
        } else {
            is_in_string ^= *at == '"';
            putchar(*at++);
        }
    }
    free(text);
    json_decref(value);
}

void json_print_document(json_t *object)
{
    json_t *document = json_pack("{si}", "schema", 1);
    const int result = json_object_update_new(document, object);
    CHECK(result == 0);
    json_print(document);
    putchar('\n');
}

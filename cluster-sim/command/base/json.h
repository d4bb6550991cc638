/* Prints the output of `-o json` with Jansson, on one line.
 *
 * That released format differs from Jansson's own: strings are bytes and need not be UTF-8, all
 * control characters are \u00xx, and integers are unsigned. So build every string that may not be
 * ASCII with json_text. */
#ifndef EIDOLON_COMMAND_JSON_H
#define EIDOLON_COMMAND_JSON_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

/* New values; null unless `known`. A time is in ms since 1970: 2026-01-31T23:59:59.999Z. */
json_t *json_text(const char *text, bool known);
json_t *json_unsigned(uint64_t number, bool known);
json_t *json_time(uint64_t time_ms, bool known);

/* These take `value`. Lack of memory aborts the command, so no output is silently incomplete. */
void json_put(json_t *object, const char *key, json_t *value);
void json_append(json_t *array, json_t *value);
void json_print(json_t *value);

/* Append a new object to `array`, which owns it. */
json_t *json_append_object(json_t *array);
/* Print a command's whole output: the schema's version, then the members of `object` (taken). */
void json_print_document(json_t *object);

#endif

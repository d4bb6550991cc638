/* Parts of JSON on standard output: the form that `-o json` asks for. */
#ifndef EIDOLON_COMMAND_JSON_H
#define EIDOLON_COMMAND_JSON_H

#include <stdbool.h>
#include <stdint.h>

/* A string: of text that is printable, or of a file's name. */
void json_quoted(const char *text);

/* A comma, the key, and the value; null if it is not `known`. */
void json_string_field(const char *key, const char *text, bool known);
void json_number_field(const char *key, uint64_t number, bool known);
/* Milliseconds since 1970, as 2026-01-31T23:59:59.999Z. */
void json_time_field(const char *key, uint64_t time_ms, bool known);

#endif

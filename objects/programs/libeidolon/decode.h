/* Reads messages, all of which are hostile. Jansson parses them, except for simple ones: those are
 * written as encode.h does, and hold only integers, unescaped ASCII strings, constants and flat
 * arrays. Parsing them would cost several times the round trip. The fuzzer compares both paths. */
#ifndef OBJECTS_LIBEIDOLON_DECODE_H
#define OBJECTS_LIBEIDOLON_DECODE_H

#include "objects/programs/libeidolon/eidolon.h"

struct message {
    json_t *id; /* NULL in a notification */
    const char *method;
    json_t *params;
    char short_method[64];
};

/* Checks nesting and the number of values, before Jansson spends stack and memory on them. */
bool decode_check_bounds(const char *text, size_t bytes, size_t values_max,
                         struct eidolon_error *error);

/* Any JSON within NESTING_MAX and about `values_max` values, or NULL. */
json_t *decode_json(const char *text, size_t bytes, size_t values_max, struct eidolon_error *error);

/* Checks a request, which must outlive `message`. Call message_free after a failure too: the
 * message then has the ID to answer to. */
bool decode_request(json_t *request, struct message *message, struct eidolon_error *error);

/* False, with nothing to free, if the text is not a simple request. */
bool decode_simple_request(const char *text, size_t bytes, struct message *message);

void message_free(struct message *message);

/* The result of request `id`, or NULL. `is_reply` says whether the text answers that request. */
json_t *decode_reply(const char *text, size_t bytes, json_int_t id, bool *is_reply,
                     struct eidolon_error *error);

/* The text of a string without null characters; otherwise NULL. */
const char *decode_name(const json_t *value);

#endif

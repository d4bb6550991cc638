/* Writes JSON. Unlike json_dump it bounds size and nesting, allocates only for the buffer, and
 * writes 0.1 as 0.1. After a failure the buffer holds a part, which the caller removes. */
#ifndef OBJECTS_LIBEIDOLON_ENCODE_H
#define OBJECTS_LIBEIDOLON_ENCODE_H

#include "objects/programs/libeidolon/buffer.h"
#include "objects/programs/libeidolon/eidolon.h"

/* Fails if `value` nests deeper than `levels`, or the buffer would hold more than `bytes_max`. */
bool encode_value(struct buffer *out, json_t *value, unsigned levels, size_t bytes_max);

/* A whole line. `params` may be NULL. */
bool encode_request(struct buffer *out, json_int_t id, const char *method, json_t *params);

/* Replies, without a newline. */
bool encode_result(struct buffer *out, json_t *id, json_t *result, size_t bytes_max);
bool encode_error(struct buffer *out, json_t *id, const struct eidolon_error *error);

#endif

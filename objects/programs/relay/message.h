/* JSON lines. A *reply* is an object with `result` or `error`. Returned values are the caller's. */
#ifndef OBJECTS_PROGRAMS_RELAY_MESSAGE_H
#define OBJECTS_PROGRAMS_RELAY_MESSAGE_H

#include <jansson.h>

#include "objects/programs/relay/buffer.h"

/* docs/object-protocol.md */
enum rpc_error {
    RPC_PARSE = -32700,
    RPC_REQUEST = -32600,
    RPC_METHOD = -32601,
    RPC_PARAMS = -32602,
    RPC_RESULT = -32603,
    RPC_FAILED = -32000,
    RPC_DENIED = -32001,
    RPC_GONE = -32002,
    RPC_LIMIT = -32003,
    RPC_LOST = -32004,
    RPC_REPLACED = -32005,
};

/* Removes the first line, which is complete. NULL: it is no JSON, or takes too much memory. */
json_t *message_take(struct buffer *buffer, size_t memory_bytes_max);
/* Appends a line. False: buffers_admit refuses it, and nothing was appended. */
bool message_put(struct buffer *buffer, const json_t *message);

/* The text of a string, or of a member that is one. "": it is none, or contains NUL. */
const char *message_string(const json_t *value);
const char *message_text(const json_t *object, const char *key);

/* Lets `translate` change the string of each {"$ref": STRING}. False: it has refused one, or the
 * nesting exceeds NESTING_MAX. */
bool message_translate(json_t *message, bool (*translate)(void *context, json_t *string),
                       void *context);

/* Takes `result`. */
json_t *reply_result(json_t *result);
__attribute__((format(printf, 2, 3))) json_t *reply_error(enum rpc_error code, const char *format,
                                                          ...);
/* The reply within an untrusted message, which is taken and may be NULL; or else an error. */
json_t *reply_from(json_t *message);
/* Appends the reply, which is taken, with this id; or an error if it is too large. */
void reply_put(struct buffer *buffer, json_t *reply, json_t *id);
/* 0: it has a result. */
json_int_t reply_code(const json_t *reply);

#endif

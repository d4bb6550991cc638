#include "objects/programs/relay/message.h"

#include <stdlib.h>
#include <string.h>

#include "include/check.h"
#include "objects/programs/relay/limits.h"

enum { ALLOCATION_OVERHEAD_BYTES = 16 };

static size_t parsed_bytes;

static void *allocate_counted(size_t bytes)
{
    parsed_bytes += bytes + ALLOCATION_OVERHEAD_BYTES;
    void *memory = malloc(bytes);
    CHECK(memory != NULL);
    return memory;
}

struct source {
    const char *data;
    size_t bytes, memory_bytes_max;
};

/* The bound ends the input, as Jansson's scanner does not handle a failed allocation. */
static size_t feed(void *to, size_t room, void *context)
{
    struct source *source = context;
    const size_t bytes = source->bytes < room ? source->bytes : room;
    if (parsed_bytes > source->memory_bytes_max)
        return 0;
    memcpy(to, source->data, bytes);
    source->data += bytes;
    source->bytes -= bytes;
    return bytes;
}

json_t *message_take(struct buffer *buffer, size_t memory_bytes_max)
{
    const size_t bytes = buffer_line(buffer);
    parsed_bytes = 0;
    json_set_alloc_funcs(allocate_counted, free);
    json_t *message =
        json_load_callback(feed, &(struct source){buffer->data, bytes, memory_bytes_max},
                           JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL);
    buffer_drop(buffer, bytes);
    return message;
}

bool message_put(struct buffer *buffer, const json_t *message)
{
    /* Mapped on demand, so only the longest message so far takes memory. */
    static char line[MESSAGE_BYTES_MAX];
    const size_t bytes = json_dumpb(message, line, sizeof line, JSON_COMPACT | JSON_ENCODE_ANY);
    if (bytes == 0 || !buffers_admit(bytes + 1))
        return false;
    line[bytes] = '\n';
    buffer_add(buffer, line, bytes + 1);
    return true;
}

const char *message_string(const json_t *value)
{
    const char *text = json_string_value(value);
    return text != NULL && strlen(text) == json_string_length(value) ? text : "";
}

const char *message_text(const json_t *object, const char *key)
{
    return message_string(json_object_get(object, key));
}

/* NOLINTNEXTLINE(misc-no-recursion): at most NESTING_MAX levels */
static bool walk(json_t *value, bool (*translate)(void *, json_t *), void *context, int depth)
{
    if (!json_is_object(value) && !json_is_array(value))
        return true;
    if (depth > NESTING_MAX)
        return false;
    json_t *reference = json_object_size(value) == 1 ? json_object_get(value, "$ref") : NULL;
    if (reference != NULL)
        return translate(context, reference);
    for (size_t i = 0; i < json_array_size(value); i++) {
        if (!walk(json_array_get(value, i), translate, context, depth + 1))
            return false;
    }
    for (void *at = json_object_iter(value); at != NULL; at = json_object_iter_next(value, at)) {
        if (!walk(json_object_iter_value(at), translate, context, depth + 1))
            return false;
    }
    return true;
}

bool message_translate(json_t *message, bool (*translate)(void *context, json_t *string),
                       void *context)
{
    return walk(message, translate, context, 1);
}

json_t *reply_result(json_t *result)
{
    return json_pack("{so}", "result", result);
}

json_t *reply_error(enum rpc_error code, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    json_t *text = json_vsprintf(format, arguments);
    va_end(arguments);
    return json_pack("{s{siso?}}", "error", "code", code, "message", text);
}

json_t *reply_from(json_t *message)
{
    const char *key = reply_code(message) != 0 ? "error" : "result";
    json_t *value = json_object_get(message, key);
    json_t *reply =
        value != NULL
            ? json_pack("{sO}", key, value)
            : reply_error(RPC_RESULT, "the reply is invalid, or has too many values for a link");
    json_decref(message);
    return reply;
}

static bool put_with_id(struct buffer *buffer, json_t *reply, json_t *id)
{
    json_t *message = json_pack("{sssO}", "jsonrpc", "2.0", "id", id);
    json_object_update_new(message, reply);
    const bool fits = message_put(buffer, message);
    json_decref(message);
    return fits;
}

void reply_put(struct buffer *buffer, json_t *reply, json_t *id)
{
    const bool fits =
        put_with_id(buffer, reply, id) ||
        put_with_id(buffer, reply_error(RPC_RESULT, "the result is too large for a link"), id);
    CHECK(fits);
}

json_int_t reply_code(const json_t *reply)
{
    return json_integer_value(json_object_get(json_object_get(reply, "error"), "code"));
}

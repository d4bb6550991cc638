#include "objects/programs/libeidolon/decode.h"

#include <stdint.h>
#include <string.h>

#include "objects/programs/libeidolon/error.h"
#include "objects/programs/libeidolon/limits.h"

#define HEAD "{\"jsonrpc\":\"2.0\",\"id\":"

/* --- Simple messages --- */

struct cursor {
    const char *at, *end;
};

static inline bool skip(struct cursor *cursor, const char *text, size_t bytes)
{
    if ((size_t)(cursor->end - cursor->at) < bytes || memcmp(cursor->at, text, bytes) != 0)
        return false;
    cursor->at += bytes;
    return true;
}

#define SKIP(cursor, text) skip(cursor, "" text, sizeof(text) - 1)

/* It reads at most 18 digits, which cannot overflow. The caller checks what follows. */
static inline bool read_integer(struct cursor *cursor, json_int_t *value)
{
    struct cursor rest = *cursor;
    const bool is_negative = SKIP(&rest, "-");
    const char *first = rest.at;
    json_int_t sum = 0;
    while (rest.at < rest.end && rest.at - first < 18 && *rest.at >= '0' && *rest.at <= '9')
        sum = sum * 10 + (*rest.at++ - '0');
    if (rest.at == first || (*first == '0' && rest.at - first > 1))
        return false;
    *value = is_negative ? -sum : sum;
    *cursor = rest;
    return true;
}

static inline const char *read_string(struct cursor *cursor, size_t *bytes)
{
    if (!SKIP(cursor, "\""))
        return NULL;
    const char *first = cursor->at, *at = first;
    while (at < cursor->end && *at >= ' ' && *at <= '~' && *at != '"' && *at != '\\')
        at++;
    *bytes = (size_t)(at - first);
    cursor->at = at;
    return SKIP(cursor, "\"") ? first : NULL;
}

static json_t *read_scalar(struct cursor *cursor)
{
    json_int_t number;
    size_t bytes;
    if (read_integer(cursor, &number))
        return json_integer(number);
    if (SKIP(cursor, "null"))
        return json_null();
    if (SKIP(cursor, "true"))
        return json_true();
    if (SKIP(cursor, "false"))
        return json_false();
    const char *text = read_string(cursor, &bytes);
    return text == NULL ? NULL : json_stringn_nocheck(text, bytes);
}

/* From after the opening bracket. */
static json_t *read_array(struct cursor *cursor)
{
    json_t *array = json_array();
    for (size_t count = 0; !SKIP(cursor, "]"); count++) {
        if (count == USER_VALUES_MAX || (count > 0 && !SKIP(cursor, ",")) ||
            json_array_append_new(array, read_scalar(cursor)) != 0) {
            json_decref(array);
            return NULL;
        }
    }
    return array;
}

/* Returns `value`, which is taken, if the message ends here. */
static inline json_t *if_last(struct cursor *cursor, json_t *value)
{
    if (SKIP(cursor, "}") && cursor->at == cursor->end)
        return value;
    json_decref(value);
    return NULL;
}

bool decode_simple_request(const char *text, size_t bytes, struct message *message)
{
    struct cursor cursor = {text, text + bytes};
    json_int_t id;
    size_t method_bytes;
    if (!SKIP(&cursor, HEAD) || !read_integer(&cursor, &id) || !SKIP(&cursor, ",\"method\":"))
        return false;
    const char *method = read_string(&cursor, &method_bytes);
    if (method == NULL || method_bytes >= sizeof message->short_method)
        return false;
    message->method = memcpy(message->short_method, method, method_bytes);
    message->short_method[method_bytes] = '\0';
    message->params =
        if_last(&cursor, SKIP(&cursor, ",\"params\":[") ? read_array(&cursor) : json_array());
    message->id = json_integer(id);
    if (message->params != NULL && message->id != NULL)
        return true;
    message_free(message);
    return false;
}

static json_t *simple_result(const char *text, size_t bytes, json_int_t id)
{
    struct cursor cursor = {text, text + bytes};
    json_int_t found;
    if (!SKIP(&cursor, HEAD) || !read_integer(&cursor, &found) || found != id ||
        !SKIP(&cursor, ",\"result\":"))
        return NULL;
    return if_last(&cursor, SKIP(&cursor, "[") ? read_array(&cursor) : read_scalar(&cursor));
}

/* --- All messages --- */

bool decode_check_bounds(const char *text, size_t bytes, size_t values_max,
                         struct eidolon_error *error)
{
    size_t depth = 0, values = 0;
    bool in_string = false;
    for (size_t at = 0; at < bytes; at++) {
        const char byte = text[at];
        if (byte == '"') {
            in_string = !in_string;
        } else if (in_string) {
            at += byte == '\\';
        } else if (byte == '[' || byte == '{') {
            values++;
            if (++depth > NESTING_MAX)
                return FAIL(error, EIDOLON_LIMIT, "more than %u levels of nesting", NESTING_MAX);
        } else if (byte == ']' || byte == '}') {
            depth -= depth > 0;
        } else if (byte == '\0') {
            return FAIL(error, EIDOLON_INVALID_JSON, "invalid JSON: a null byte");
        } else {
            values += byte == ',';
        }
    }
    return values <= values_max ||
           FAIL(error, EIDOLON_LIMIT, "more than %zu values in one message", values_max);
}

json_t *decode_json(const char *text, size_t bytes, size_t values_max, struct eidolon_error *error)
{
    if (!decode_check_bounds(text, bytes, values_max, error))
        return NULL;
    json_error_t reason;
    json_t *value = json_loadb(text, bytes, JSON_DECODE_ANY | JSON_ALLOW_NUL, &reason);
    if (value == NULL)
        eidolon_fail(error, EIDOLON_INVALID_JSON, "invalid JSON: %s", reason.text);
    return value;
}

const char *decode_name(const json_t *value)
{
    const char *text = json_string_value(value);
    return text != NULL && strlen(text) == json_string_length(value) ? text : NULL;
}

bool decode_request(json_t *request, struct message *message, struct eidolon_error *error)
{
    const char *version = decode_name(json_object_get(request, "jsonrpc"));
    json_t *id = json_object_get(request, "id"), *params = json_object_get(request, "params");
    const bool has_id = json_is_string(id) || json_is_number(id) || json_is_null(id);
    message->id = has_id ? json_incref(id) : json_null();
    message->method = decode_name(json_object_get(request, "method"));
    message->params = params == NULL ? json_array() : json_incref(params);
    if (version == NULL || strcmp(version, "2.0") != 0 || message->method == NULL)
        return FAIL(error, EIDOLON_INVALID_REQUEST,
                    "a request is an object with \"jsonrpc\": \"2.0\" and the name of a method");
    if (id != NULL && !has_id)
        return FAIL(error, EIDOLON_INVALID_REQUEST, "id must be a string, a number or null");
    if (!json_is_array(message->params) && !json_is_object(message->params))
        return FAIL(error, EIDOLON_INVALID_REQUEST, "params must be an array or an object");
    message->id = id;
    return true;
}

void message_free(struct message *message)
{
    json_decref(message->id);
    json_decref(message->params);
}

static void read_error(json_t *reported, struct eidolon_error *error)
{
    const json_int_t code = json_integer_value(json_object_get(reported, "code"));
    const char *message = json_string_value(json_object_get(reported, "message"));
    const char *type = decode_name(json_object_get(json_object_get(reported, "data"), "type"));
    eidolon_fail(error, code != 0 && code == (int)code ? (int)code : EIDOLON_FAILED, "%s",
                 message == NULL ? "the server gave no reason" : message);
    (void)snprintf(error->type, sizeof error->type, "%s", type == NULL ? "" : type);
}

json_t *decode_reply(const char *text, size_t bytes, json_int_t id, bool *is_reply,
                     struct eidolon_error *error)
{
    json_t *result = simple_result(text, bytes, id);
    *is_reply = result != NULL;
    if (result != NULL)
        return result;
    json_t *reply = decode_json(text, bytes, SIZE_MAX, error);
    if (reply == NULL)
        return eidolon_fail(error, EIDOLON_LOST, "cannot read the reply: %s", error->message);
    json_t *found = json_object_get(reply, "id"), *reported = json_object_get(reply, "error");
    *is_reply = json_is_number(found) && json_number_value(found) == (double)id;
    if (json_is_object(reported) && (*is_reply || json_is_null(found)))
        read_error(reported, error);
    else if (*is_reply && json_object_get(reply, "result") != NULL)
        result = json_incref(json_object_get(reply, "result"));
    else
        eidolon_fail(error, EIDOLON_LOST, "the server sent something other than a reply");
    json_decref(reply);
    return result;
}

/* Members of JSON objects. One that is absent or of another type is "", 0 or false. */
#ifndef EIDOLON_COMMAND_BASE_JSON_MEMBER_H
#define EIDOLON_COMMAND_BASE_JSON_MEMBER_H

#include <jansson.h>
#include <stdbool.h>
#include <string.h>

/* NULL: it is absent. */
static inline const char *member_optional(const json_t *object, const char *key)
{
    return json_string_value(json_object_get(object, key));
}

/* `otherwise` also replaces an empty string. */
static inline const char *member_text_or(const json_t *object, const char *key,
                                         const char *otherwise)
{
    const char *text = member_optional(object, key);
    return text == NULL || *text == 0 ? otherwise : text;
}

static inline const char *member_text(const json_t *object, const char *key)
{
    return member_text_or(object, key, "");
}

static inline bool member_is(const json_t *object, const char *key, const char *text)
{
    return strcmp(member_text(object, key), text) == 0;
}

static inline long long member_number(const json_t *object, const char *key)
{
    return json_integer_value(json_object_get(object, key));
}

static inline bool member_flag(const json_t *object, const char *key)
{
    const json_t *value = json_object_get(object, key);
    return json_is_true(value);
}

/* An element of the array `key`. NULL: `index` is out of range. */
static inline json_t *member_item(const json_t *object, const char *key, size_t index)
{
    return json_array_get(json_object_get(object, key), index);
}

#endif

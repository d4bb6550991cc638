#include "cluster-sim/command/compose/file/environment.h"

#include <string.h>

#include "cluster-sim/command/base/json_member.h"
#include "cluster-sim/command/compose/file/dotenv.h"
#include "cluster-sim/command/compose/file/input.h"
#include "cluster-sim/command/compose/file/interpolate.h"
#include "cluster-sim/command/compose/file/keys.h"
#include "cluster-sim/command/compose/file/message.h"
#include "cluster-sim/command/compose/file/value.h"

static const struct key file_keys[] = {
    {"path", .value = value_text, .required = true},
    {"required", .value = value_boolean},
    {"format", .choices = "raw", .unless = "dotenv"},
    {0},
};

void environment_parse_variable(const struct item *item, json_t *service)
{
    const char *value = value_typed(item);
    if (item->key[0] == 0 && item->kind == ITEM_NULL) {
        return; /* what is left of `- ${DEBUG:+VERBOSE=1}` */
    }
    if (item->key[0] == 0 || strchr(item->key, '=') != NULL) {
        item_error(item, "invalid variable name; write \"NAME: VALUE\" or \"- NAME=VALUE\"");
    } else if (item->kind == ITEM_NULL) {
        value = interpolate_lookup(item, NULL, item->key);
    } else if (value_expect(item, ITEM_SCALAR) && strcasecmp(value, item->text) != 0) {
        item_notice(item, "YAML reads this as a number and rewrites it; quote it to keep it");
    }
    json_object_set_new(json_object_get(service, "environment"), item->key,
                        value != NULL ? json_string(value) : json_null());
}

static void load_file(const struct item *item, const json_t *fixed, json_t *values)
{
    json_t *options = json_pack("{ss sb}", "path", item->text, "required", true);
    if (item->kind == ITEM_SCALAR || keys_read(item, file_keys, options)) {
        const struct dotenv_file file = {
            .path = input_path(item, member_optional(options, "path")),
            .required = member_flag(options, "required"),
            .raw = member_optional(options, "format") != NULL,
            .fixed = fixed,
        };
        dotenv_load(item, &file, values);
    }
    json_decref(options);
}

void environment_parse_files(const struct item *list, json_t *service)
{
    if (!value_expect(list, ITEM_LIST)) {
        return;
    }
    json_t *environment = json_object_get(service, "environment");
    json_t *values = json_copy(environment);
    for (const struct item *item = item_first(list); item != NULL; item = item_next(item)) {
        load_file(item, environment, values);
    }
    json_object_update_missing(environment, values);
    json_decref(values);
}

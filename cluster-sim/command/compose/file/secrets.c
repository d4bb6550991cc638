#include "cluster-sim/command/compose/file/secrets.h"

#include <string.h>

#include "cluster-sim/command/base/json_member.h"
#include "cluster-sim/command/compose/file/input.h"
#include "cluster-sim/command/compose/file/interpolate.h"
#include "cluster-sim/command/compose/file/keys.h"
#include "cluster-sim/command/compose/file/message.h"
#include "cluster-sim/command/compose/file/mounts.h"
#include "cluster-sim/command/compose/file/text.h"
#include "cluster-sim/command/compose/file/value.h"

static const char no_store[] =
    "there is no store of secrets and configs; use \"file\" or \"environment\"";

static json_t *content_value(const struct item *item)
{
    return value_expect(item, ITEM_SCALAR) ? json_string(item->text) : NULL;
}

static json_t *variable_value(const struct item *item)
{
    const char *value = interpolate_lookup(item, NULL, item->text);
    if (value_expect(item, ITEM_SCALAR) && value == NULL) {
        item_error(item, "the variable %.64s is not set; set it in .env or in the environment",
                   item->text);
    }
    return json_string(value);
}

static const struct key definition_keys[] = {
    {"file", .value = value_text},
    {"environment", .value = variable_value},
    {"content", .value = content_value},
    {"name", .ignored = "services refer to it by its key"},
    {"labels", .ignored = "nothing reads labels"},
    {"external", .refused = no_store, .unless = "false"},
    {"driver", .refused = no_store},
    {"driver_opts", .refused = no_store},
    {"template_driver", .refused = "templates are not expanded; use \"content\" with ${NAME}"},
    {0},
};

static const struct key entry_keys[] = {
    {"source", .value = value_text, .required = true},
    {"target", .value = value_text},
    {"uid", .value = value_count},
    {"gid", .value = value_count},
    {"mode", .value = value_mode},
    {0},
};

/* `origin` has one member: "file", or the content. */
static json_t *new_mount(const struct item *item, const json_t *entry,
                         const struct item *definition, json_t *origin)
{
    json_t *content = json_object_iter_value(json_object_iter(origin));
    const char *file = member_optional(origin, "file");
    if (file == NULL || strcmp(file, "/dev/null") == 0) {
        return json_pack("{ss ss sI sI sI}", "type", "content", "content",
                         file == NULL ? json_string_value(content) : "", "mode",
                         member_number(entry, "mode"), "uid", member_number(entry, "uid"), "gid",
                         member_number(entry, "gid"));
    }
    for (const struct item *part = item_first(item); part != NULL; part = item_next(part)) {
        if (text_is_among(part->key, "uid, gid, mode")) {
            item_notice(part, "ignored: as in Docker Compose, it does not apply to a \"file\"");
        }
    }
    return mounts_new_bind(definition, file, false);
}

/* Reads the entry's definition into `origin`, and returns it. NULL: an error was reported. */
static const struct item *read_origin(const struct item *item, const json_t *entry, json_t *origin)
{
    const char *section = item->parent->key, *source = member_optional(entry, "source");
    const struct item *definition = item_use_definition(item, section, source);
    if (definition == NULL) {
        item_error(item, "\"%.128s\" is not defined; add it to the top-level \"%s\"", source,
                   section);
        return NULL;
    }
    const bool valid = keys_read(definition, definition_keys, origin);
    if (valid && json_object_size(origin) != 1) {
        item_error(definition, "give exactly one of \"file\", \"environment\" and \"content\"");
        return NULL;
    }
    return valid ? definition : NULL;
}

static void add_entry(const struct item *item, const json_t *entry, json_t *service)
{
    const char *section = item->parent->key, *source = member_optional(entry, "source");
    json_t *origin = json_object();
    const struct item *definition = read_origin(item, entry, origin);
    if (definition != NULL) {
        const char *directory = strcmp(section, "secrets") == 0 ? "/run/secrets" : "/";
        const char *target = member_optional(entry, "target");
        target = input_join(item->reader, directory, target != NULL ? target : source);
        mounts_add(item, service, target, true, new_mount(item, entry, definition, origin));
    }
    json_decref(origin);
}

void secrets_parse_entry(const struct item *item, json_t *service)
{
    json_t *entry = json_pack("{ss si}", "source", item->text, "mode", 0444);
    if (item->kind == ITEM_SCALAR || keys_read(item, entry_keys, entry)) {
        add_entry(item, entry, service);
    }
    json_decref(entry);
}

json_t *secrets_build_value(const struct item *item)
{
    json_t *entry = json_pack("{ss}", "source", item->text), *origin = json_object();
    json_t *secret = NULL;
    const bool valid = item->kind == ITEM_SCALAR || keys_read(item, entry_keys, entry);
    const struct item *definition = valid ? read_origin(item, entry, origin) : NULL;
    if (definition != NULL) {
        const char *id = member_text_or(entry, "target", member_text(entry, "source"));
        const char *file = member_optional(origin, "file");
        secret = file != NULL ? json_pack("{ss ss}", "id", id, "file", input_path(definition, file))
                              : json_pack("{ss sO}", "id", id, "content",
                                          json_object_iter_value(json_object_iter(origin)));
    }
    json_decref(origin);
    json_decref(entry);
    return secret;
}

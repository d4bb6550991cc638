#include "cluster-sim/command/compose/file/build.h"

#include <ctype.h>

#include "cluster-sim/command/base/json_member.h"
#include "cluster-sim/command/compose/file/input.h"
#include "cluster-sim/command/compose/file/interpolate.h"
#include "cluster-sim/command/compose/file/keys.h"
#include "cluster-sim/command/compose/file/message.h"
#include "cluster-sim/command/compose/file/networks.h"
#include "cluster-sim/command/compose/file/secrets.h"
#include "cluster-sim/command/compose/file/text.h"
#include "cluster-sim/command/compose/file/value.h"

static const char by_hand[] = "build this image yourself, and name it in \"image\"";
static const char own_cache[] = "the builder uses its local cache";
static const char no_attestations[] = "a world does not store attestations";

static json_t *context_value(const struct item *item)
{
    const char *text = item->text;
    if (text_after(text, "service:") != NULL) {
        item_error(item, "not supported: use FROM with that service's image, and \"depends_on\"");
    }
    const bool is_url = isalpha((unsigned char)*text) &&
                        (strstr(text, "://") != NULL || text_after(text, "git@") != NULL);
    return value_expect(item, ITEM_SCALAR) ? json_string(is_url ? text : input_path(item, text))
                                           : NULL;
}

static void read_context(const struct item *item, json_t *build)
{
    json_object_set_new(json_object_get(build, "additional_contexts"), item->key,
                        context_value(item));
}

/* An argument without a value comes from the environment, or keeps the Dockerfile's default. */
static void read_argument(const struct item *item, json_t *build)
{
    if (item->kind == ITEM_NULL || value_expect(item, ITEM_SCALAR)) {
        const char *value =
            item->kind == ITEM_NULL ? interpolate_lookup(item, NULL, item->key) : value_typed(item);
        json_object_set_new(json_object_get(build, "args"), item->key, json_string(value));
    }
}

static void read_label(const struct item *item, json_t *build)
{
    if (item->kind == ITEM_NULL || value_expect(item, ITEM_SCALAR)) {
        json_object_set_new(json_object_get(build, "labels"), item->key, json_string(item->text));
    }
}

static void read_ssh(const struct item *item, json_t *build)
{
    json_array_append_new(json_object_get(build, "ssh"),
                          item->text[0] == 0
                              ? json_string(item->key)
                              : json_sprintf("%s=%s", item->key, input_path(item, item->text)));
}

static void check_platforms(const struct item *list, json_t *build)
{
    bool has_ours = !value_expect(list, ITEM_LIST) || list->count == 0;
    (void)build;
    for (const struct item *item = item_first(list); item != NULL; item = item_next(item)) {
        has_ours |= text_is_among(item->text, "linux/amd64, linux/amd64/v1, linux/x86_64");
    }
    if (!has_ours) {
        item_error(list, "not supported: a world runs x86-64 programs; add linux/amd64");
    }
}

static const struct key build_keys[] = {
    {"context", .value = context_value},
    {"dockerfile", .value = value_text},
    {"dockerfile_inline", .value = value_text},
    {"target", .value = value_word},
    {"network", .value = value_word},
    {"no_cache", .value = value_boolean},
    {"pull", .value = value_boolean},
    {"shm_size", .value = value_bytes},
    {"args", .entry = read_argument},
    {"labels", .entry = read_label},
    {"additional_contexts", .entry = read_context},
    {"extra_hosts", .element = networks_extra_host_value},
    {"ssh", .entry = read_ssh},
    {"tags", .element = value_word},
    {"secrets", .element = secrets_build_value},
    {"platforms", .read = check_platforms},

    {"cache_from", .ignored = own_cache},
    {"cache_to", .ignored = own_cache},
    {"isolation", .ignored = "it is for Windows containers", .unless = "default"},
    {"provenance", .ignored = no_attestations, .unless = "false"},
    {"sbom", .ignored = no_attestations, .unless = "false"},
    {"ulimits", .ignored = "the builder's own limits apply"},

    {"entitlements", .refused = by_hand},
    {"no_cache_filter", .refused = "use \"no_cache\""},
    {"privileged", .refused = by_hand, .unless = "false"},
    {0},
};

static json_t *read_build(const struct item *item)
{
    json_t *build = json_pack("{so ss s{} s{} s{} s[] s[] s[] s[]}", "at", item_at(item), "context",
                              item->directory, "args", "labels", "additional_contexts",
                              "extra_hosts", "ssh", "tags", "secrets");
    keys_read(item, build_keys, build);
    const char *file = member_optional(build, "dockerfile");
    const char *context = member_text(build, "context");
    if (file != NULL && member_optional(build, "dockerfile_inline") != NULL) {
        item_error(item, "give only one of \"dockerfile\" and \"dockerfile_inline\"");
    } else if (file != NULL && *context == '/') {
        json_object_set_new(build, "dockerfile",
                            json_string(input_join(item->reader, context, file)));
    }
    return build;
}

static json_t *read_optional_build(const struct item *item)
{
    struct reader *reader = item->reader;
    json_t *errors = reader->errors;
    const size_t error_count = reader->error_count;
    reader->errors = json_array();
    json_t *build = read_build(item);
    json_object_set(build, "error", json_array_get(reader->errors, 0));
    if (reader->stopped) {
        json_array_extend(errors, reader->errors);
    } else if (reader->error_count != error_count) {
        item_notice(item, "ignored, so the image can only be pulled; `compose build` says why");
        reader->error_count = error_count;
    }
    json_decref(reader->errors);
    reader->errors = errors;
    return build;
}

void build_parse(const struct item *item, json_t *service)
{
    if (member_optional(service, "image") != NULL) {
        json_object_set_new(service, "build", read_optional_build(item));
        return;
    }
    json_t *build = read_build(item);
    char *name = reader_format(item->reader, "%s-%s",
                               member_text(item->reader->variables, "COMPOSE_PROJECT_NAME"),
                               item->parent->key);
    for (char *at = name; *at != 0; at++) {
        *at = (char)tolower((unsigned char)*at);
    }
    json_object_set_new(build, "is_unnamed", json_true());
    json_object_set_new(service, "build", build);
    json_object_set_new(service, "image", json_string(name));
    json_object_set_new(service, "image_at", item_at(item));
}

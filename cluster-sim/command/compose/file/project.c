#include "cluster-sim/command/compose/file/project.h"

#include <ctype.h>
#include <string.h>

#include "cluster-sim/command/base/json_member.h"
#include "cluster-sim/command/compose/file/dependencies.h"
#include "cluster-sim/command/compose/file/document.h"
#include "cluster-sim/command/compose/file/interpolate.h"
#include "cluster-sim/command/compose/file/keys.h"
#include "cluster-sim/command/compose/file/limits.h"
#include "cluster-sim/command/compose/file/locate.h"
#include "cluster-sim/command/compose/file/merge.h"
#include "cluster-sim/command/compose/file/message.h"
#include "cluster-sim/command/compose/file/networks.h"
#include "cluster-sim/command/compose/file/service_keys.h"
#include "cluster-sim/command/compose/file/text.h"
#include "cluster-sim/command/compose/file/value.h"

static void note_if_unused(const struct item *definition, json_t *project)
{
    (void)project;
    if (!definition->used) {
        item_notice(definition, "ignored: no enabled service uses it");
    }
}

/* Applied after the services, which read the definitions that they use. */
static const struct key top_keys[] = {
    {.name = "name"},
    {"services", .required = true},
    {"networks", .entry = networks_parse_definition},
    {"volumes", .entry = note_if_unused},
    {"secrets", .entry = note_if_unused},
    {"configs", .entry = note_if_unused},
    {"version", .ignored = "it is obsolete"},
    {"include", .refused = "copy the services into this file, or list the files in COMPOSE_FILE"},
    {"models", .refused = "there are no Docker plugins; use a service with an image"},
    {0},
};

/* Lower case letters, digits, _ and -, but neither of the last two at the start. */
static const char *normalize_name(struct reader *reader, const char *text)
{
    char *name = reader_allocate(reader, PROJECT_NAME_BYTES_MAX + 1);
    for (size_t bytes = 0; *text != 0 && bytes < PROJECT_NAME_BYTES_MAX; text++) {
        if (strchr(bytes > 0 ? TEXT_ALPHANUMERIC "_-" : TEXT_ALPHANUMERIC, *text) != NULL) {
            name[bytes++] = (char)tolower((unsigned char)*text);
        }
    }
    return name;
}

/* Empty: the user has chosen none. */
static const char *chosen_name(const struct item *documents)
{
    const char *name = interpolate_lookup(documents, NULL, "COMPOSE_PROJECT_NAME");
    if (name != NULL && name[0] != 0) {
        return name;
    }
    name = "";
    for (const struct item *root = item_first(documents); root != NULL; root = item_next(root)) {
        const struct item *item = item_get(root, "name");
        if (item != NULL && value_expect(item, ITEM_SCALAR)) {
            name = interpolate_text(item, NULL, item->text);
        }
    }
    return name;
}

/* Returns an object with the enabled profiles as its keys. */
static json_t *enabled_profiles(const struct item *root, const char *names)
{
    json_t *profiles = json_object();
    names = names != NULL ? names : interpolate_lookup(root, NULL, "COMPOSE_PROFILES");
    char *rest = names != NULL ? reader_format(root->reader, "%s", names) : NULL;
    while (rest != NULL) {
        json_object_set_new(profiles, strsep(&rest, ", "), json_true());
    }
    return profiles;
}

static bool has_replicas(const struct item *service)
{
    const struct item *replicas = item_get(item_get(service, "deploy"), "replicas");
    replicas = replicas != NULL ? replicas : item_get(service, "scale");
    return replicas == NULL || strcmp(value_typed(replicas), "0") != 0;
}

static bool is_enabled(const struct item *service, const json_t *profiles)
{
    const struct item *list = item_get(service, "profiles");
    if (list == NULL || list->kind == ITEM_NULL || !value_expect(list, ITEM_LIST)) {
        return true;
    }
    bool enabled = list->count == 0 || member_flag(profiles, "*");
    for (const struct item *item = item_first(list); item != NULL; item = item_next(item)) {
        /* The empty profile is the one that is enabled while no other is. */
        enabled |= value_expect(item, ITEM_SCALAR) &&
                   (member_flag(profiles, item->text) ||
                    (item->text[0] == 0 && json_object_size(profiles) == 0));
    }
    return enabled;
}

static bool has_profile(const struct item *definitions, const char *name)
{
    for (const struct item *item = item_first(definitions); item != NULL; item = item_next(item)) {
        const struct item *list = item_get(item, "profiles");
        for (const struct item *profile = list != NULL ? item_first(list) : NULL; profile != NULL;
             profile = item_next(profile)) {
            if (profile->kind == ITEM_SCALAR && strcmp(profile->text, name) == 0) {
                return true;
            }
        }
    }
    return false;
}

/* Only for --profile: COMPOSE_PROFILES may be set for several projects. */
static void check_profiles(const struct item *definitions, json_t *profiles)
{
    for (void *at = json_object_iter(profiles); at != NULL;
         at = json_object_iter_next(profiles, at)) {
        const char *name = json_object_iter_key(at);
        if (name[0] != 0 && strcmp(name, "*") != 0 && !has_profile(definitions, name)) {
            item_error(definitions, "no service has the profile \"%.128s\"; correct --profile",
                       name);
            return;
        }
    }
}

static void enable_targets(const struct item *definitions, const char *const *names,
                           json_t *profiles)
{
    for (; names != NULL && *names != NULL; names++) {
        const struct item *list = item_get(item_get(definitions, *names), "profiles");
        for (const struct item *item = item_first(list); item != NULL; item = item_next(item)) {
            json_object_set_new(profiles, item->text, json_true());
        }
    }
}

static void read_services(const struct item *definitions, const struct project_source *source,
                          json_t *project)
{
    const char *profile_names = source->profiles;
    if (definitions->count > PROJECT_SERVICES_MAX) {
        item_stop(definitions, "there are more than %d services; split the project",
                  PROJECT_SERVICES_MAX);
        return;
    }
    json_t *profiles = enabled_profiles(definitions, profile_names), *services = json_object();
    if (profile_names != NULL) {
        check_profiles(definitions, profiles);
    }
    enable_targets(definitions, source->targets, profiles);
    for (const struct item *item = item_first(definitions); item != NULL; item = item_next(item)) {
        value_check_name(item, item->key, PROJECT_NAME_BYTES_MAX);
        if (!has_replicas(item)) {
            json_object_update_missing_new(project, json_pack("{s{}}", "unscaled"));
            json_object_set_new(json_object_get(project, "unscaled"), item->key, json_true());
            continue;
        }
        if (is_enabled(item, profiles)) {
            json_object_set_new(services, item->key, service_keys_read(item));
        } else {
            json_array_append_new(json_object_get(project, "inactive"), json_string(item->key));
        }
    }
    json_object_set_new(project, "services", dependencies_resolve(definitions, services));
    json_decref(services);
    json_decref(profiles);
}

/* PROJECT_DEPTH_MAX bounds the recursion. Fractions stay strings, as they were written. */
static json_t *to_json(const struct item *item)
{
    if (item->kind == ITEM_NULL) {
        return json_null();
    }
    if (item->kind == ITEM_SCALAR) {
        json_t *typed = item->typed == NULL || strchr(item->text, '.') != NULL
                            ? NULL
                            : json_loads(item->typed, JSON_DECODE_ANY, NULL);
        return typed != NULL ? typed : json_string(item->text);
    }
    json_t *all = item->kind == ITEM_LIST ? json_array() : json_object();
    for (const struct item *child = item_first(item); child != NULL; child = item_next(child)) {
        if (item->kind == ITEM_LIST) {
            json_array_append_new(all, to_json(child));
        } else {
            json_object_set_new(all, child->key, to_json(child));
        }
    }
    return all;
}

static json_t *read_files(const struct item *files, const struct project_source *source)
{
    struct reader *reader = files->reader;
    struct item *documents = item_new(files, ITEM_LIST);
    for (const struct item *file = item_first(files); file != NULL; file = item_next(file)) {
        document_load(file, file->file, files->directory, documents);
    }
    const char *chosen = chosen_name(documents);
    const bool is_named = chosen[0] != 0;
    const char *given = is_named ? chosen : strrchr(files->directory, '/') + 1;
    const char *name = normalize_name(reader, given);
    if (name[0] == 0) {
        item_error(item_first(files),
                   "the project's name \"%.128s\" has no Latin letter or digit; set another one "
                   "with `name` or COMPOSE_PROJECT_NAME",
                   given);
    }
    json_object_set_new(reader->variables, "COMPOSE_PROJECT_NAME", json_string(name));
    const struct item *root = merge_documents(documents);
    const char *first = reader_format(reader, "/%s", files->file);
    json_t *project = json_pack(
        "{ss sb ss so* sO s[]}", "name", name, "is_named", is_named, "directory", files->directory,
        "file", json_string(strrchr(first, '/') + 1), "volumes", reader->volumes, "inactive");
    if (reader_failed(reader)) {
        return project;
    }
    const struct item *services = item_get(root, "services");
    if (services != NULL && services->kind != ITEM_NULL && value_expect(services, ITEM_MAPPING)) {
        read_services(services, source, project);
    }
    json_object_set_new(project, "networks", json_object());
    keys_read(root, top_keys, project);
    if (!reader_failed(reader) && json_object_size(json_object_get(project, "services")) == 0) {
        item_error(services != NULL ? services : root,
                   "no service is enabled; define one, or name a profile with --profile");
    }
    if (source->found != NULL && !reader_failed(reader)) {
        json_object_set_new(source->found, "document", to_json(root));
    }
    return project;
}

json_t *project_read(const struct project_source *source, json_t *notices, json_t *errors)
{
    struct reader reader;
    reader_open(&reader, source->environment);
    reader.input = source->input;
    const struct item *files = locate_files(&reader, source);
    json_t *project = files != NULL ? read_files(files, source) : NULL;
    json_object_update(source->found, project);
    if (reader_failed(&reader)) {
        json_decref(project);
        project = NULL;
    }
    reader_close(&reader, notices, errors);
    return project;
}

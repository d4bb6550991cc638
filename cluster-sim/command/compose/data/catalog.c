#include "cluster-sim/command/compose/data/catalog.h"

#include <stdio.h>
#include <stdlib.h>

#include "cluster-sim/command/base/json_member.h"
#include "cluster-sim/command/base/plain.h"
#include "cluster-sim/command/client/capture.h"
#include "cluster-sim/command/client/shell.h"
#include "cluster-sim/command/compose/file/input.h"
#include "cluster-sim/command/compose/host_tree.h"
#include "include/world/container_store.h"

enum { LINE_CHARACTERS_MAX = 1024 };

/* A bind that no record lists, as before release 0.9.0, is known by its key. */
static void name_bind(const json_t *record, json_t *entry)
{
    char plain[4 * LINE_CHARACTERS_MAX + 1];
    const json_t *bind;
    for (size_t at = 0; (bind = member_item(record, "binds", at)) != NULL; at++) {
        if (member_is(bind, "source", member_text(entry, "source"))) {
            const char *path =
                host_path_portable(member_text(record, "directory"), member_text(bind, "path"));
            const bool is_clear = *path == '/' || strcmp(path, ".") == 0;
            (void)plain_line(plain, LINE_CHARACTERS_MAX, path, strlen(path));
            json_object_set_new(entry, "name", json_sprintf("%s%s", is_clear ? "" : "./", plain));
            json_object_set(entry, "path", json_object_get(bind, "path"));
        }
    }
}

static void take_volume(const struct plan *plan, json_t *catalog, const char *line)
{
    char content[8], directory[16], key[COMPOSE_SOURCE_BYTES];
    int source = 0;
    if (sscanf(line, "volume %7s %n%15[a-z]/%255s", content, &source, directory, key) != 3) {
        return;
    }
    const size_t bytes = strcspn(key, "@");
    const json_t *defined = json_object_get(json_object_get(plan->project, "volumes"), key);
    if (strcmp(key + bytes, plan->suffix) != 0 && !member_flag(defined, "external") &&
        !member_flag(json_object_get(plan->world, "external"), key)) {
        return;
    }
    const char *type = *directory == 'v' ? "volume" : *directory == 'b' ? "bind" : "anonymous";
    json_t *entry = json_pack("{ss ss% ss ss s[] s{}}", "source", line + source, "name", key, bytes,
                              "type", type, "content", content, "mounts", "whole");
    name_bind(plan->record, entry);
    json_object_set_new(catalog, line + source, entry);
}

static void take_mount(json_t *catalog, const char *line)
{
    char source[COMPOSE_SOURCE_BYTES], service[NAME_MAX + 1];
    int is_active, is_whole, target = 0;
    if (sscanf(line, "mount %255s %1d %1d %255s %n", source, &is_active, &is_whole, service,
               &target) != 4) {
        return;
    }
    json_t *entry = json_object_get(catalog, source);
    json_t *mount = json_sprintf("%s:%s", service, line + target);
    json_object_set_new(json_object_get(entry, "whole"), json_string_value(mount),
                        json_boolean(is_whole));
    json_array_append_new(json_object_get(entry, "mounts"), mount);
    if (is_active) {
        json_object_set_new(entry, "user", json_string(service));
    }
}

enum outcome volume_catalog_read(const struct plan *plan, const char *what, json_t **catalog)
{
    char *words[] = {(char *)CONTAINER_RUNTIME, (char *)"volumes"};
    char line[4 * LINE_CHARACTERS_MAX + 1];
    const struct shell_program program = {.cluster = plan->cluster,
                                          .what = what,
                                          .words = words,
                                          .count = 2,
                                          .output = open_capture(COMPOSE_REPORT_BYTES_MAX)};
    const int code = shell_run(&program);
    char *text = close_capture(program.output);
    *catalog = json_object();
    for (char *rest = text; rest != NULL;) {
        const char *raw = strsep(&rest, "\n");
        (void)plain_line(line, LINE_CHARACTERS_MAX, raw, strlen(raw));
        take_volume(plan, *catalog, line);
        take_mount(*catalog, line);
    }
    free(text);
    return code == 0
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_FAILED, "cannot list the volumes; run `%s` again", what);
}

/* An external volume may exist with and without the project's suffix; `up` mounts the first. */
json_t *volume_catalog_find(json_t *catalog, const char *directory, const char *name)
{
    const char *source;
    json_t *entry, *found = NULL;
    json_object_foreach (catalog, source, entry) {
        if ((found == NULL || strchr(source, '@') != NULL) &&
            (member_is(entry, "name", name) || member_flag(json_object_get(entry, "whole"), name) ||
             volume_catalog_names_path(directory, name, member_text(entry, "path")))) {
            found = entry;
        }
    }
    return found;
}

bool volume_catalog_names_path(const char *directory, const char *name, const char *path)
{
    struct reader reader;
    if (*name != '.' && *name != '/') {
        return false;
    }
    reader_open(&reader, (char *[]){NULL});
    const bool is_same = strcmp(input_join(&reader, directory, name), path) == 0;
    reader_close(&reader, NULL, NULL);
    return is_same;
}

#include "cluster-sim/command/compose/binds.h"

#include <stdio.h>
#include <stdlib.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/json_member.h"
#include "cluster-sim/command/compose/binds_internal.h"
#include "cluster-sim/command/compose/compat/old_binds.h"
#include "cluster-sim/command/compose/edits.h"
#include "cluster-sim/command/compose/host_tree.h"

/* Outer paths come first. */
static void add_mount(struct binds *binds, const char *service, json_t *mount)
{
    char real[PATH_MAX];
    struct stat facts;
    size_t at = 0;
    json_object_set_new(mount, "service", json_string(service));
    if (realpath(member_text(mount, "source"), real) != NULL && stat(real, &facts) == 0) {
        json_object_set_new(mount, "real", json_string_nocheck(real));
        json_object_set_new(mount, "is_file", json_boolean(!S_ISDIR(facts.st_mode)));
    }
    const size_t bytes =
        binds_source_exists(mount) ? strlen(real) : PATH_MAX + strlen(member_text(mount, "source"));
    json_object_set_new(mount, "order", json_integer((json_int_t)bytes));
    while (at < json_array_size(binds->mounts) &&
           member_number(json_array_get(binds->mounts, at), "order") <= (long long)bytes) {
        at++;
    }
    json_array_insert(binds->mounts, at, mount);
}

json_t *binds_find_by(const struct binds *binds, const char *key, const char *value)
{
    size_t at;
    json_t *bind;
    json_array_foreach(binds->list, at, bind)
    {
        if (member_is(bind, key, value)) {
            return bind;
        }
    }
    return NULL;
}

json_t *binds_add(struct binds *binds, const char *path, const char *source, bool is_file,
                  bool is_old)
{
    json_t *bind = json_pack("{ss ss sb sb}", "path", path, "source", source, "is_file", is_file,
                             "is_old", is_old);
    json_array_append_new(binds->list, bind);
    return bind;
}

/* --- A directory that has moved --- */

static bool is_mounted(const struct binds *binds, const char *path)
{
    size_t at;
    const json_t *mount;
    json_array_foreach(binds->mounts, at, mount)
    {
        if (host_path_is_within(member_text(mount, "source"), path)) {
            return true;
        }
    }
    return false;
}

/* The path that is to `now` what `path` was to `before`. False: there is none. */
static bool rebase(const char *path, const char *before, const char *now, char moved[PATH_MAX])
{
    char common[PATH_MAX], top[PATH_MAX];
    text_copy(common, sizeof common, before);
    text_copy(top, sizeof top, now);
    while (!host_path_is_within(path, common)) {
        char *one = strrchr(common, '/'), *other = strrchr(top, '/');
        if (one == NULL || other == NULL) {
            return false;
        }
        *one = *other = 0;
    }
    return snprintf(moved, PATH_MAX, "%s%s", top, path + strlen(common)) < PATH_MAX && *moved != 0;
}

/* A path outside the directory may be written as absolute or as relative; the mounts show which. */
static void follow_move(const struct binds *binds, json_t *bind)
{
    char moved[PATH_MAX];
    const char *before = member_text(binds->plan->record, "directory");
    const char *path = member_text(bind, "path");
    if (*before == 0 || !rebase(path, before, binds->directory, moved)) {
        return;
    }
    if (host_path_is_within(path, before) ? is_mounted(binds, moved) || !is_mounted(binds, path)
                                          : is_mounted(binds, moved) && !is_mounted(binds, path)) {
        json_object_set_new(bind, "path", json_string(moved));
    }
}

/* --- The bind of a mount --- */

bool binds_is_exactly(const json_t *bind, const json_t *mount)
{
    return member_is(bind, "path", member_text(mount, "source")) &&
           (!binds_source_exists(mount) ||
            member_flag(bind, "is_file") == member_flag(mount, "is_file"));
}

/* The mount's path below `bind`, by name or through symbolic links. NULL: it is no part of it. */
static const char *find_below(const json_t *bind, const json_t *mount)
{
    char real[PATH_MAX];
    const char *top = member_text(bind, "path"), *path = member_text(mount, "source");
    const bool by_name = host_path_is_within(path, top) && !member_flag(bind, "is_file");
    if (binds_is_exactly(bind, mount) ||
        (by_name && !member_flag(mount, "is_file") &&
         (!binds_source_exists(mount) || member_flag(bind, "is_old")))) {
        return path + strlen(top);
    }
    struct stat facts;
    return realpath(top, real) != NULL && stat(real, &facts) == 0 &&
                   member_flag(bind, "is_file") == !S_ISDIR(facts.st_mode) &&
                   host_path_is_within(member_text(mount, "real"), real)
               ? member_text(mount, "real") + strlen(real)
               : NULL;
}

json_t *binds_find(const struct binds *binds, const json_t *mount, const char **subpath)
{
    size_t at;
    json_t *bind, *found = NULL;
    json_array_foreach(binds->list, at, bind)
    {
        const char *below = find_below(bind, mount);
        if (below != NULL &&
            (found == NULL || binds_is_exactly(bind, mount) || strlen(below) < strlen(*subpath))) {
            found = bind;
            *subpath = below;
        }
    }
    return found;
}

bool binds_is_written(const struct binds *binds, const json_t *mount)
{
    size_t at;
    const json_t *other;
    json_array_foreach(binds->mounts, at, other)
    {
        if (!member_flag(other, "read_only") &&
            (host_path_is_within(member_text(mount, "source"), member_text(other, "source")) ||
             (binds_source_exists(other) &&
              host_path_is_within(member_text(mount, "real"), member_text(other, "real"))))) {
            return true;
        }
    }
    return false;
}

/* --- The plan --- */

static void add_new_bind(struct binds *binds, const json_t *mount)
{
    char source[COMPOSE_SOURCE_BYTES], more[32];
    const char *path = member_text(mount, "source");
    const bool is_file = member_flag(mount, "is_file");
    unsigned number = is_file;
    do { /* a directory's first choice is the name that earlier releases gave it */
        (void)snprintf(more, sizeof more, "%.0u", number++);
        plan_name_source(source, "binds", host_path_portable(binds->directory, path), more,
                         binds->plan->suffix);
    } while (plan_has(binds->plan, source) || binds_find_by(binds, "source", source) != NULL);
    binds_add(binds, path, source, is_file, false);
}

static bool can_be_mounted(const json_t *mount)
{
    return binds_source_exists(mount) || member_flag(mount, "create");
}

static void assign(const struct binds *binds, json_t *mount)
{
    const char *subpath = "";
    json_t *bind = binds_find(binds, mount, &subpath);
    if (bind == NULL || !(binds_is_exactly(bind, mount) ||
                          (can_be_mounted(mount) && binds_is_written(binds, mount)))) {
        return;
    }
    if (old_binds_keeps_copy(binds, mount, bind)) {
        return;
    }
    json_object_set(mount, "bind", bind);
    json_object_set_new(mount, "subpath", json_string_nocheck(subpath));
}

/* `run` brings no edits that none of its new containers sees, since they restart services. */
static bool is_wanted(const struct plan *plan, const json_t *bind)
{
    const json_t *mount;
    for (const struct plan_service *service = plan->services;
         service < plan->services + plan->count; service++) {
        for (size_t at = 0; (mount = member_item(service->file, "mounts", at)) != NULL; at++) {
            if (service->is_chosen && member_is(mount, "type", "bind") &&
                (json_object_get(mount, "bind") == bind ||
                 host_path_is_within(member_text(bind, "path"), member_text(mount, "source")))) {
                return true;
            }
        }
    }
    return plan->request->one_off == NULL || !plan_has(plan, member_text(bind, "source"));
}

static enum outcome bring(const struct binds *binds, const json_t *bind)
{
    size_t at;
    const json_t *mount, *first = NULL;
    json_t *files = json_object();
    json_array_foreach(binds->mounts, at, mount)
    {
        if (json_object_get(mount, "bind") == bind) {
            first = first != NULL ? first : mount;
            json_object_set_new_nocheck(files, member_text(mount, "subpath"),
                                        json_boolean(member_flag(mount, "is_file")));
        }
    }
    const enum outcome outcome =
        first == NULL ? OUTCOME_OK : edits_plan(binds->plan, bind, files, member_text(first, "at"));
    json_decref(files);
    return outcome;
}

static void open_binds(struct binds *binds)
{
    const struct plan *plan = binds->plan;
    json_t *item;
    for (const struct plan_service *service = plan->services;
         service < plan->services + plan->count; service++) {
        for (size_t at = 0; (item = member_item(service->file, "mounts", at)) != NULL; at++) {
            if (member_is(item, "type", "bind")) {
                add_mount(binds, service->name, item);
            }
        }
    }
    for (size_t at = 0; (item = member_item(plan->record, "binds", at)) != NULL; at++) {
        if (plan_has(plan, member_text(item, "source"))) { /* unless the user has removed it */
            follow_move(binds, item);
            json_array_append(binds->list, item);
        }
    }
    json_object_set_new(plan->record, "binds", binds->list);
}

/* The caller frees its `mounts`. */
static struct binds assign_all(struct plan *plan)
{
    struct binds binds = {plan, member_text(plan->project, "directory"), json_array(),
                          json_array()};
    const char *subpath = "";
    json_t *item;
    size_t at;
    open_binds(&binds);
    if (*plan->suffix == 0) {
        old_binds_adopt(&binds);
    }
    json_array_foreach(binds.mounts, at, item)
    {
        if (!member_flag(item, "read_only") && can_be_mounted(item) &&
            binds_find(&binds, item, &subpath) == NULL) {
            add_new_bind(&binds, item);
        }
    }
    json_array_foreach(binds.mounts, at, item)
    {
        assign(&binds, item);
    }
    return binds;
}

void compose_binds_assign(struct plan *plan)
{
    json_decref(assign_all(plan).mounts);
}

enum outcome compose_binds_plan(struct plan *plan)
{
    const struct binds binds = assign_all(plan);
    enum outcome outcome = OUTCOME_OK;
    for (size_t at = 0; outcome == OUTCOME_OK && at < json_array_size(binds.list); at++) {
        const json_t *bind = json_array_get(binds.list, at);
        outcome = is_wanted(plan, bind) ? bring(&binds, bind) : OUTCOME_OK;
    }
    json_decref(binds.mounts);
    return outcome;
}

#include "cluster-sim/command/compose/binds.h"

#include <stdio.h>
#include <stdlib.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/json_member.h"
#include "cluster-sim/command/compose/edits.h"
#include "cluster-sim/command/compose/host_tree.h"

struct binds {
    struct plan *plan;
    const char *directory; /* of the project */
    json_t *list;          /* of its record */
    json_t *
        mounts; /* of the type `bind`; each gets `service`, and `real` and `is_file` if it exists */
};

static bool exists(const json_t *mount)
{
    return !member_is(mount, "real", "");
}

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
        exists(mount) ? strlen(real) : PATH_MAX + strlen(member_text(mount, "source"));
    json_object_set_new(mount, "order", json_integer((json_int_t)bytes));
    while (at < json_array_size(binds->mounts) &&
           member_number(json_array_get(binds->mounts, at), "order") <= (long long)bytes) {
        at++;
    }
    json_array_insert(binds->mounts, at, mount);
}

static json_t *find_by(const struct binds *binds, const char *key, const char *value)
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

static json_t *add_bind(struct binds *binds, const char *path, const char *source, bool is_file,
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

static bool is_exactly(const json_t *bind, const json_t *mount)
{
    return member_is(bind, "path", member_text(mount, "source")) &&
           (!exists(mount) || member_flag(bind, "is_file") == member_flag(mount, "is_file"));
}

/* The mount's path below `bind`, by name or through symbolic links. NULL: it is no part of it. */
static const char *find_below(const json_t *bind, const json_t *mount)
{
    char real[PATH_MAX];
    const char *top = member_text(bind, "path"), *path = member_text(mount, "source");
    const bool by_name = host_path_is_within(path, top) && !member_flag(bind, "is_file");
    if (is_exactly(bind, mount) || (by_name && !member_flag(mount, "is_file") &&
                                    (!exists(mount) || member_flag(bind, "is_old")))) {
        return path + strlen(top);
    }
    struct stat facts;
    return realpath(top, real) != NULL && stat(real, &facts) == 0 &&
                   member_flag(bind, "is_file") == !S_ISDIR(facts.st_mode) &&
                   host_path_is_within(member_text(mount, "real"), real)
               ? member_text(mount, "real") + strlen(real)
               : NULL;
}

/* That of its own path, or else the nearest. */
static json_t *find_bind(const struct binds *binds, const json_t *mount, const char **subpath)
{
    size_t at;
    json_t *bind, *found = NULL;
    json_array_foreach(binds->list, at, bind)
    {
        const char *below = find_below(bind, mount);
        if (below != NULL &&
            (found == NULL || is_exactly(bind, mount) || strlen(below) < strlen(*subpath))) {
            found = bind;
            *subpath = below;
        }
    }
    return found;
}

/* Whether some service may write to it. */
static bool is_written(const struct binds *binds, const json_t *mount)
{
    size_t at;
    const json_t *other;
    json_array_foreach(binds->mounts, at, other)
    {
        if (!member_flag(other, "read_only") &&
            (host_path_is_within(member_text(mount, "source"), member_text(other, "source")) ||
             (exists(other) &&
              host_path_is_within(member_text(mount, "real"), member_text(other, "real"))))) {
            return true;
        }
    }
    return false;
}

/* --- Binds of earlier releases --- */

/* What the service has at the mount's target now: {source, is_file}, or NULL. */
static const json_t *find_present(const struct binds *binds, const json_t *mount)
{
    const json_t *services = json_object_get(binds->plan->record, "old_services");
    services = services != NULL ? services : json_object_get(binds->plan->world, "services");
    const json_t *now = json_object_get(services, member_text(mount, "service"));
    return json_object_get(json_object_get(now, "mounts"), member_text(mount, "target"));
}

static bool is_unlisted(const struct binds *binds, const char *source)
{
    return plan_has(binds->plan, source) && find_by(binds, "source", source) == NULL;
}

static bool has_own_bind(const struct binds *binds, const json_t *mount)
{
    const char *subpath = "";
    return is_exactly(find_bind(binds, mount, &subpath), mount);
}

/* A directory was named by its path. */
static void adopt_directories(struct binds *binds, const json_t *mount)
{
    char above[PATH_MAX], source[COMPOSE_SOURCE_BYTES];
    text_copy(above, sizeof above, member_text(mount, "source"));
    for (char *slash; (slash = strrchr(above, '/')) != NULL; *slash = 0) {
        plan_name_source(source, "binds", host_path_portable(binds->directory, above), "", "");
        if (is_unlisted(binds, source)) {
            add_bind(binds, above, source, false, true);
        }
    }
}

/* The name of a file also had its content and mode, and that of a directory outside the project its
 * absolute path. Either may have changed since, so only the label is compared. */
static void adopt_if_alike(struct binds *binds, const json_t *mount, const json_t *present)
{
    char name[COMPOSE_SOURCE_BYTES];
    const char *path = member_text(mount, "source"), *source = member_text(present, "source");
    const bool is_file = member_flag(present, "is_file");
    plan_name_source(name, "binds", path, "", "");
    if (strlen(name) == strlen(source) &&
        strncmp(name, source, strlen(name) - 2 * (size_t)COMPOSE_KEY_BYTES) == 0 &&
        (!exists(mount) || is_file == member_flag(mount, "is_file")) &&
        (is_file || !host_path_is_within(path, binds->directory)) && is_unlisted(binds, source) &&
        !has_own_bind(binds, mount)) {
        add_bind(binds, path, source, is_file, true);
    }
}

static void adopt_by_target(struct binds *binds, const json_t *mount)
{
    adopt_if_alike(binds, mount, find_present(binds, mount));
}

/* For a file whose service or target has changed. */
static void adopt_by_content(struct binds *binds, const json_t *mount)
{
    uint8_t hash[COMPOSE_KEY_BYTES];
    char digits[2 * sizeof hash + 1], source[COMPOSE_SOURCE_BYTES];
    const char *path = member_text(mount, "source");
    if (!member_flag(mount, "is_file") || !is_written(binds, mount) || has_own_bind(binds, mount) ||
        host_tree_hash(member_text(mount, "real"), hash) != NULL) {
        return;
    }
    format_hex(hash, sizeof hash, digits);
    plan_name_source(source, "binds", host_path_portable(binds->directory, path), digits, "");
    if (is_unlisted(binds, source)) {
        add_bind(binds, path, source, true, true);
    }
}

static void adopt_old_binds(struct binds *binds)
{
    static void (*const ways[])(struct binds *, const json_t *) = {
        adopt_directories, adopt_by_target, adopt_by_content};
    for (size_t port = 0; port < sizeof ways / sizeof *ways; port++) {
        for (size_t at = 0; at < json_array_size(binds->mounts); at++) {
            ways[port](binds, json_array_get(binds->mounts, at));
        }
    }
}

/* Such a file was copied apart from its directory, whose own copy of it may be older. */
static bool stays_a_copy(const struct binds *binds, const json_t *mount, const json_t *bind)
{
    const json_t *present = find_present(binds, mount);
    return member_flag(bind, "is_old") && !member_flag(bind, "is_file") &&
           member_flag(mount, "read_only") && member_flag(mount, "is_file") &&
           strncmp(member_text(present, "source"), "copies/", strlen("copies/")) == 0;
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
    } while (plan_has(binds->plan, source) || find_by(binds, "source", source) != NULL);
    add_bind(binds, path, source, is_file, false);
}

static bool can_be_mounted(const json_t *mount)
{
    return exists(mount) || member_flag(mount, "create");
}

static void assign(const struct binds *binds, json_t *mount)
{
    const char *subpath = "";
    json_t *bind = find_bind(binds, mount, &subpath);
    if (bind == NULL ||
        !(is_exactly(bind, mount) || (can_be_mounted(mount) && is_written(binds, mount)))) {
        return;
    }
    if (stays_a_copy(binds, mount, bind)) {
        progress("%s: %s", member_text(mount, "at"),
                 fault("%.300s stays a copy of its own, apart from its writable directory, as an "
                       "earlier release made it",
                       member_text(mount, "source")));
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
        adopt_old_binds(&binds);
    }
    json_array_foreach(binds.mounts, at, item)
    {
        if (!member_flag(item, "read_only") && can_be_mounted(item) &&
            find_bind(&binds, item, &subpath) == NULL) {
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

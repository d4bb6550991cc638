#include "cluster-sim/command/compose/compat/old_binds.h"

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/compose/binds_internal.h"
#include "cluster-sim/command/compose/host_tree.h"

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
    return plan_has(binds->plan, source) && binds_find_by(binds, "source", source) == NULL;
}

static bool has_own_bind(const struct binds *binds, const json_t *mount)
{
    const char *subpath = "";
    return binds_is_exactly(binds_find(binds, mount, &subpath), mount);
}

/* A directory was named by its path. */
static void adopt_directories(struct binds *binds, const json_t *mount)
{
    char above[PATH_MAX], source[COMPOSE_SOURCE_BYTES];
    text_copy(above, sizeof above, member_text(mount, "source"));
    for (char *slash; (slash = strrchr(above, '/')) != NULL; *slash = 0) {
        plan_name_source(source, "binds", host_path_portable(binds->directory, above), "", "");
        if (is_unlisted(binds, source)) {
            binds_add(binds, above, source, false, true);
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
        (!binds_source_exists(mount) || is_file == member_flag(mount, "is_file")) &&
        (is_file || !host_path_is_within(path, binds->directory)) && is_unlisted(binds, source) &&
        !has_own_bind(binds, mount)) {
        binds_add(binds, path, source, is_file, true);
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
    if (!member_flag(mount, "is_file") || !binds_is_written(binds, mount) ||
        has_own_bind(binds, mount) || host_tree_hash(member_text(mount, "real"), hash) != NULL) {
        return;
    }
    format_hex(hash, sizeof hash, digits);
    plan_name_source(source, "binds", host_path_portable(binds->directory, path), digits, "");
    if (is_unlisted(binds, source)) {
        binds_add(binds, path, source, true, true);
    }
}

void old_binds_adopt(struct binds *binds)
{
    static void (*const ways[])(struct binds *, const json_t *) = {
        adopt_directories, adopt_by_target, adopt_by_content};
    for (size_t way = 0; way < sizeof ways / sizeof *ways; way++) {
        for (size_t at = 0; at < json_array_size(binds->mounts); at++) {
            ways[way](binds, json_array_get(binds->mounts, at));
        }
    }
}

bool old_binds_keeps_copy(const struct binds *binds, const json_t *mount, const json_t *bind)
{
    const json_t *present = find_present(binds, mount);
    if (!member_flag(bind, "is_old") || member_flag(bind, "is_file") ||
        !member_flag(mount, "read_only") || !member_flag(mount, "is_file") ||
        strncmp(member_text(present, "source"), "copies/", strlen("copies/")) != 0) {
        return false;
    }
    progress("%s: %s", member_text(mount, "at"),
             fault("%.300s stays a copy of its own, apart from its writable directory, as an "
                   "earlier release made it",
                   member_text(mount, "source")));
    return true;
}

bool old_binds_keeps_apart(const json_t *inner, const json_t *outer)
{
    const json_t *bind = json_object_get(inner, "bind");
    if (!member_flag(bind, "is_file") || !member_flag(bind, "is_old") ||
        !member_flag(json_object_get(outer, "bind"), "is_old")) {
        return false;
    }
    progress("%s: %s", member_text(inner, "at"),
             fault("%.300s stays a file of its own, apart from its writable directory, as an "
                   "earlier release made it",
                   member_text(inner, "source")));
    return true;
}

bool old_binds_is_named_by(const struct plan *plan, const json_t *bind,
                           const uint8_t hash[COMPOSE_KEY_BYTES])
{
    char digits[2 * COMPOSE_KEY_BYTES + 1], source[COMPOSE_SOURCE_BYTES];
    const char *directory = member_text(plan->project, "directory");
    format_hex(hash, COMPOSE_KEY_BYTES, digits);
    plan_name_source(source, "binds", host_path_portable(directory, member_text(bind, "path")),
                     digits, "");
    return member_is(bind, "source", source);
}

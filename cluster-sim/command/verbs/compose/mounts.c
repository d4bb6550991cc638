#include "cluster-sim/command/verbs/compose/mounts.h"

#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/verbs/compose/host_tree.h"
#include "cluster-sim/command/verbs/compose/members.h"
#include "include/container_store.h"

#define INCOMING "incoming/"
#define LABEL_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"

enum { LABEL_BYTES_MAX = 64, SOURCE_BYTES = 256 };

/* DIRECTORY/LABEL-HASH, by the hash of two texts. Worlds find their data by these names. */
static void name_source(char source[SOURCE_BYTES], const char *directory, const char *path,
                        const char *more)
{
    uint8_t hash[COMPOSE_KEY_BYTES];
    char digits[2 * sizeof hash + 1];
    crypto_generichash_state state;
    const char *slash = strrchr(path, '/'), *label = slash == NULL ? path : slash + 1;
    const size_t bytes = strspn(label, LABEL_LETTERS);
    crypto_generichash_init(&state, NULL, 0, sizeof hash);
    crypto_generichash_update(&state, (const uint8_t *)path, strlen(path) + 1);
    crypto_generichash_update(&state, (const uint8_t *)more, strlen(more));
    crypto_generichash_final(&state, hash, sizeof hash);
    format_hex(hash, sizeof hash, digits);
    (void)snprintf(source, SOURCE_BYTES, "%s/%.*s-%s", directory,
                   bytes < LABEL_BYTES_MAX ? (int)bytes : LABEL_BYTES_MAX, label, digits);
}

/* Valid until the next call. */
static const char *incoming(const char *source)
{
    static char path[sizeof INCOMING + SOURCE_BYTES];
    (void)snprintf(path, sizeof path, INCOMING "%s", source);
    return path;
}

/* --- Paths of this machine --- */

static bool is_within(const char *path, const char *top)
{
    const size_t bytes = strlen(top);
    return strncmp(path, top, bytes) == 0 && (path[bytes] == 0 || path[bytes] == '/');
}

/* Relative to the project, so that its directory can move. */
static const char *portable(const struct plan *plan, const char *path)
{
    const char *top = member_text(plan->project, "directory");
    return !is_within(path, top) ? path : strcmp(path, top) == 0 ? "." : path + strlen(top) + 1;
}

static bool is_in_world(const struct plan *plan, const char *path)
{
    char source[SOURCE_BYTES];
    name_source(source, "binds", portable(plan, path), "");
    return plan_has(plan, source);
}

static bool is_written(const struct plan *plan, const char *path)
{
    const json_t *mount;
    for (size_t at = 0; at < plan->count; at++) {
        for (size_t i = 0; (mount = member_item(plan->services[at].file, "mounts", i)) != NULL;
             i++) {
            if (member_is(mount, "source", path) && !member_flag(mount, "read_only")) {
                return true;
            }
        }
    }
    return false;
}

/* The data that the directory `path` belongs to: the nearest that the world has, or else the
 * outermost that is written. False: it is no data, since nothing writes to it or ever did. */
static bool find_data(const struct plan *plan, const char *path, char top[PATH_MAX])
{
    char above[PATH_MAX];
    bool is_data = is_in_world(plan, path), is_there = false;
    text_copy(above, sizeof above, path);
    for (char *slash; (slash = strrchr(above, '/')) != NULL; *slash = 0) {
        if (!is_there && (is_in_world(plan, above) || is_written(plan, above))) {
            text_copy(top, PATH_MAX, above);
            is_there = is_in_world(plan, above);
        }
        is_data = is_data || is_written(plan, above);
    }
    return is_data;
}

/* `top` gets what find_data finds. False: the mount is of a file, or of no data. */
static bool is_of_data(const struct plan *plan, const json_t *mount, char top[PATH_MAX])
{
    struct stat facts;
    const char *path = member_text(mount, "source");
    const bool is_directory = stat(path, &facts) == 0
                                  ? S_ISDIR(facts.st_mode)
                                  : member_flag(mount, "create") || is_in_world(plan, path);
    return is_directory && find_data(plan, path, top);
}

/* `real` is empty for a path that is missing, and may be. */
static const char *resolve(const json_t *mount, const char *path, char real[PATH_MAX])
{
    if (realpath(path, real) == NULL) {
        *real = 0;
        return errno == ENOENT && member_flag(mount, "create")
                   ? NULL
                   : fault("cannot copy %.300s: %s", path, strerror(errno));
    }
    return strcmp(real, "/") == 0 || is_within(real, "/proc") || is_within(real, "/sys") ||
                   strcmp(real, "/dev") == 0
               ? fault("%.300s belongs to this machine's system, which a world cannot see: remove "
                       "this mount",
                       path)
               : NULL;
}

static const char *plan_data(struct plan *plan, const json_t *mount, const char *top,
                             char source[SOURCE_BYTES])
{
    char real[PATH_MAX];
    name_source(source, "binds", portable(plan, top), "");
    progress(
        "%s: %s", member_text(mount, "at"),
        fault("%.300s is writable, so it is copied only once; in the world it is " CONTAINER_STORE
              "/%s",
              top, source));
    if (!plan_claim(plan, source)) {
        return NULL;
    }
    const char *wrong = resolve(mount, top, real);
    return wrong != NULL || *real == 0 ? wrong
                                       : host_tree_pack(real, incoming(source), &plan->upload);
}

static const char *plan_copy(struct plan *plan, const json_t *mount, char source[SOURCE_BYTES])
{
    uint8_t hash[COMPOSE_KEY_BYTES] = {0};
    char digits[2 * sizeof hash + 1], real[PATH_MAX];
    const char *path = member_text(mount, "source"), *wrong = resolve(mount, path, real);
    if (wrong == NULL && *real == 0) {
        progress("%s: %s", member_text(mount, "at"),
                 fault("%.300s does not exist, so an empty directory is mounted", path));
    } else if (wrong == NULL) {
        wrong = host_tree_hash(real, hash);
    }
    format_hex(hash, sizeof hash, digits);
    name_source(source, is_written(plan, path) ? "binds" : "copies", portable(plan, path), digits);
    return wrong != NULL || *real == 0 || !plan_claim(plan, source)
               ? wrong
               : host_tree_pack(real, incoming(source), &plan->upload);
}

static const char *plan_bind(struct plan *plan, const json_t *mount, char source[SOURCE_BYTES],
                             const char **subpath)
{
    char top[PATH_MAX] = "";
    if (!is_of_data(plan, mount, top)) {
        return plan_copy(plan, mount, source);
    }
    *subpath = member_text(mount, "source") + strlen(top);
    return plan_data(plan, mount, top, source);
}

/* --- Other sources --- */

static const char *plan_content(struct plan *plan, const json_t *mount, char source[SOURCE_BYTES])
{
    char label[64];
    const char *content = member_text(mount, "content");
    const struct stat facts = {.st_mode =
                                   S_IFREG | (mode_t)(member_number(mount, "mode") & ALLPERMS),
                               .st_uid = (uid_t)member_number(mount, "uid"),
                               .st_gid = (gid_t)member_number(mount, "gid")};
    (void)snprintf(label, sizeof label, "%o %u %u/content", facts.st_mode, facts.st_uid,
                   facts.st_gid);
    name_source(source, "copies", label, content);
    return plan_claim(plan, source)
               ? upload_add_text(&plan->upload, incoming(source), &facts, content, strlen(content))
               : NULL;
}

static const char *plan_volume(const struct plan *plan, const char *name, char source[SOURCE_BYTES])
{
    const json_t *volume = json_object_get(json_object_get(plan->project, "volumes"), name);
    (void)snprintf(source, SOURCE_BYTES, "volumes/%s", name);
    return member_flag(volume, "external") && !plan_has(plan, source)
               ? fault("the external volume %s does not exist: remove `external`, or "
                       "create " CONTAINER_STORE "/%s in the world",
                       name, source)
               : NULL;
}

/* --- A service's list --- */

/* By depth first, as in Docker: /var/run is a link to the parent of /run/secrets. */
static int compare_targets(const char *one, const char *other)
{
    int deeper = 0;
    for (const char *at = one; *at != 0; at++) {
        deeper += *at == '/';
    }
    for (const char *at = other; *at != 0; at++) {
        deeper -= *at == '/';
    }
    return deeper != 0 ? deeper : strcmp(one, other);
}

/* Takes `mount`. Outer targets come first, and of two equal ones the first counts. */
static void insert(json_t *mounts, json_t *mount)
{
    size_t at = 0;
    int order = -1;
    while (at < json_array_size(mounts) &&
           (order = compare_targets(member_text(json_array_get(mounts, at), "target"),
                                    member_text(mount, "target"))) < 0) {
        at++;
    }
    if (order != 0) {
        json_array_insert(mounts, at, mount);
    }
    json_decref(mount);
}

static const char *add_own(struct plan *plan, struct plan_service *service, const json_t *mount)
{
    char source[SOURCE_BYTES] = "";
    const char *wrong = NULL, *subpath = member_text(mount, "subpath");
    const bool is_volume = member_is(mount, "type", "volume");
    if (is_volume && member_is(mount, "source", "")) {
        name_source(source, "anonymous", service->name, member_text(mount, "target"));
    } else if (is_volume) {
        wrong = plan_volume(plan, member_text(mount, "source"), source);
    } else if (member_is(mount, "type", "bind")) {
        wrong = plan_bind(plan, mount, source, &subpath);
    } else if (member_is(mount, "type", "content")) {
        wrong = plan_content(plan, mount, source);
    }
    insert(service->mounts,
           json_pack("{ss ss ss ss sb sb}", "source", source, "subpath", subpath, "target",
                     member_text(mount, "target"), "options", member_text(mount, "options"),
                     "read_only", member_flag(mount, "read_only"), "fill",
                     is_volume && *subpath == 0 && !member_flag(mount, "nocopy")));
    return wrong;
}

/* Whether `inner` is data below the directory of `outer`, and is stored apart from it. */
static bool is_stored_apart(const struct plan *plan, const json_t *inner, const json_t *outer)
{
    char top[PATH_MAX] = "";
    const char *path = member_text(outer, "source");
    return member_is(outer, "type", "bind") && is_within(member_text(inner, "source"), path) &&
           is_of_data(plan, inner, top) && strlen(top) > strlen(path);
}

/* A directory shows what any service writes below it. */
static const char *add_nested(struct plan *plan, struct plan_service *service, const json_t *outer)
{
    const char *wrong = NULL;
    json_t *inner;
    for (size_t at = 0; at < plan->count; at++) {
        for (size_t i = 0;
             wrong == NULL && (inner = member_item(plan->services[at].file, "mounts", i)) != NULL;
             i++) {
            if (!is_stored_apart(plan, inner, outer)) {
                continue;
            }
            const char *below = member_text(inner, "source") + strlen(member_text(outer, "source"));
            json_t *nested = json_copy(inner);
            json_object_set_new(nested, "target",
                                json_sprintf("%s%s", member_text(outer, "target"), below));
            json_object_set(nested, "read_only", json_object_get(outer, "read_only"));
            wrong = add_own(plan, service, nested);
            json_decref(nested);
        }
    }
    return wrong;
}

static enum outcome add_each(struct plan *plan, struct plan_service *service,
                             const char *add(struct plan *, struct plan_service *, const json_t *))
{
    const json_t *mount;
    for (size_t at = 0; (mount = member_item(service->file, "mounts", at)) != NULL; at++) {
        const char *wrong = add(plan, service, mount);
        if (wrong != NULL) {
            return plan_refuse(member_text(mount, "at"), wrong);
        }
    }
    return OUTCOME_OK;
}

static void add_borrowed(const struct plan *plan, struct plan_service *service, const json_t *from)
{
    const struct plan_service *lender = plan_find(plan, member_text(from, "service"));
    for (size_t at = 0; lender != NULL && at < json_array_size(lender->mounts); at++) {
        json_t *theirs = json_array_get(lender->mounts, at);
        if (member_is(theirs, "source", "")) {
            continue;
        }
        json_t *mount = json_copy(theirs);
        json_object_del(mount, "fill");
        if (member_flag(from, "read_only")) {
            json_object_set_new(mount, "read_only", json_true());
        }
        insert(service->mounts, mount);
    }
}

/* An image may write `/data/` where the file has `/data`. */
static void add_of_image(struct plan_service *service, const char *path)
{
    char target[PATH_MAX] = "", copy[PATH_MAX - 1], source[SOURCE_BYTES];
    size_t bytes = 0;
    text_copy(copy, sizeof copy, path);
    for (char *rest = copy; rest != NULL;) {
        const char *name = strsep(&rest, "/");
        if (*name != 0 && strcmp(name, ".") != 0) {
            bytes += (size_t)snprintf(target + bytes, sizeof target - bytes, "/%s", name);
        }
    }
    name_source(source, "anonymous", service->name, target);
    if (bytes > 0) {
        insert(service->mounts,
               json_pack("{ss ss sb}", "source", source, "target", target, "fill", true));
    }
}

enum outcome compose_mounts_plan(struct plan *plan)
{
    for (struct plan_service *service = plan->services; service < plan->services + plan->count;
         service++) {
        const json_t *item;
        json_t *volumes = json_object_get(service->image->config, "Volumes");
        service->mounts = json_array();
        if (add_each(plan, service, add_own) != OUTCOME_OK ||
            add_each(plan, service, add_nested) != OUTCOME_OK) {
            return OUTCOME_FAILED;
        }
        for (size_t at = 0; (item = member_item(service->file, "volumes_from", at)) != NULL; at++) {
            add_borrowed(plan, service, item);
        }
        for (void *at = json_object_iter(volumes); at != NULL;
             at = json_object_iter_next(volumes, at)) {
            add_of_image(service, json_object_iter_key(at));
        }
    }
    return OUTCOME_OK;
}

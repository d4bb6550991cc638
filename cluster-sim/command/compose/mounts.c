#include "cluster-sim/command/compose/mounts.h"

#include <stdio.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/json_member.h"
#include "cluster-sim/command/compose/binds.h"
#include "cluster-sim/command/compose/compat/old_binds.h"
#include "cluster-sim/command/compose/copies.h"
#include "cluster-sim/command/compose/host_tree.h"
#include "include/world/container_store.h"

/* --- Sources --- */

static const char *plan_content(struct plan *plan, const json_t *mount,
                                char source[COMPOSE_SOURCE_BYTES])
{
    char label[64];
    const char *content = member_text(mount, "content");
    const struct stat facts = {.st_mode =
                                   S_IFREG | (mode_t)(member_number(mount, "mode") & ALLPERMS),
                               .st_uid = (uid_t)member_number(mount, "uid"),
                               .st_gid = (gid_t)member_number(mount, "gid")};
    (void)snprintf(label, sizeof label, "%o %u %u/content", facts.st_mode, facts.st_uid,
                   facts.st_gid);
    plan_name_source(source, "copies", label, content, "");
    return plan_claim(plan, source) ? upload_add_text(&plan->upload, plan_incoming(source), &facts,
                                                      content, strlen(content))
                                    : NULL;
}

static bool is_external(const struct plan *plan, const char *name)
{
    return member_flag(json_object_get(json_object_get(plan->project, "volumes"), name),
                       "external");
}

void compose_volume_source(const struct plan *plan, const char *name,
                           char source[COMPOSE_SOURCE_BYTES])
{
    (void)snprintf(source, COMPOSE_SOURCE_BYTES, "volumes/%s%s", name, plan->suffix);
    if (is_external(plan, name) && !plan_has(plan, source)) {
        (void)snprintf(source, COMPOSE_SOURCE_BYTES, "volumes/%s", name);
    }
}

static const char *plan_volume(const struct plan *plan, const char *name,
                               char source[COMPOSE_SOURCE_BYTES])
{
    compose_volume_source(plan, name, source);
    return is_external(plan, name) && !plan_has(plan, source)
               ? fault("the external volume %s does not exist: remove `external`, use `compose "
                       "DIR volume import`, or create " CONTAINER_STORE "/%s in the world",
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
    char source[COMPOSE_SOURCE_BYTES] = "";
    const char *wrong = NULL, *subpath = member_text(mount, "subpath");
    const bool is_volume = member_is(mount, "type", "volume");
    if (is_volume && member_is(mount, "source", "")) {
        plan_name_source(source, "anonymous", service->name, member_text(mount, "target"),
                         plan->suffix);
    } else if (is_volume) {
        wrong = plan_volume(plan, member_text(mount, "source"), source);
    } else if (json_object_get(mount, "bind") != NULL) {
        text_copy(source, sizeof source, member_text(json_object_get(mount, "bind"), "source"));
    } else if (member_is(mount, "type", "bind")) {
        wrong = copies_plan(plan, service, mount, source);
    } else if (member_is(mount, "type", "content")) {
        wrong = plan_content(plan, mount, source);
    }
    insert(service->mounts,
           json_pack("{ss so ss ss sb sb}", "source", source, "subpath",
                     json_string_nocheck(subpath), "target", member_text(mount, "target"),
                     "options", member_text(mount, "options"), "read_only",
                     member_flag(mount, "read_only"), "fill",
                     is_volume && *subpath == 0 && !member_flag(mount, "nocopy")));
    return wrong;
}

/* Whether `inner` is data below the directory of `outer`, and is stored apart from it. */
static bool is_stored_apart(const json_t *inner, const json_t *outer)
{
    const char *path = member_text(outer, "source");
    const char *top = member_text(json_object_get(inner, "bind"), "path");
    return member_is(outer, "type", "bind") && host_path_is_within(top, path) &&
           strlen(top) > strlen(path) && host_path_is_within(member_text(inner, "source"), top);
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
            if (!is_stored_apart(inner, outer) || old_binds_keeps_apart(inner, outer)) {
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
static void add_of_image(const struct plan *plan, struct plan_service *service, const char *path)
{
    char target[PATH_MAX] = "", copy[PATH_MAX - 1], source[COMPOSE_SOURCE_BYTES];
    size_t bytes = 0;
    text_copy(copy, sizeof copy, path);
    for (char *rest = copy; rest != NULL;) {
        const char *name = strsep(&rest, "/");
        if (*name != 0 && strcmp(name, ".") != 0) {
            bytes += (size_t)snprintf(target + bytes, sizeof target - bytes, "/%s", name);
        }
    }
    plan_name_source(source, "anonymous", service->name, target, plan->suffix);
    if (bytes > 0) {
        insert(service->mounts,
               json_pack("{ss ss sb}", "source", source, "target", target, "fill", true));
    }
}

enum outcome compose_mounts_plan(struct plan *plan)
{
    if (compose_binds_plan(plan) != OUTCOME_OK) {
        return OUTCOME_FAILED;
    }
    for (struct plan_service *service = plan->services; service < plan->services + plan->count;
         service++) {
        const json_t *item;
        json_t *volumes = json_object_get(service->image->config, "Volumes");
        service->mounts = json_array();
        if (service->image->config == NULL) { /* no chosen service needs it (images.h) */
            continue;
        }
        if (add_each(plan, service, add_own) != OUTCOME_OK ||
            add_each(plan, service, add_nested) != OUTCOME_OK) {
            return OUTCOME_FAILED;
        }
        for (size_t at = 0; (item = member_item(service->file, "volumes_from", at)) != NULL; at++) {
            add_borrowed(plan, service, item);
        }
        for (void *at = json_object_iter(volumes); at != NULL;
             at = json_object_iter_next(volumes, at)) {
            add_of_image(plan, service, json_object_iter_key(at));
        }
    }
    return OUTCOME_OK;
}

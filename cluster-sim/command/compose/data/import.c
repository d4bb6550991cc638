#include "cluster-sim/command/compose/data/import.h"

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/json_member.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/compose/binds.h"
#include "cluster-sim/command/compose/choice.h"
#include "cluster-sim/command/compose/data/catalog.h"
#include "cluster-sim/command/compose/data/transfer.h"
#include "cluster-sim/command/compose/mounts.h"
#include "cluster-sim/command/compose/place.h"
#include "cluster-sim/command/compose/projects.h"
#include "cluster-sim/command/compose/runtime.h"
#include "cluster-sim/command/compose/undo.h"
#include "include/world/container_store.h"

#define WHAT "compose volume import"

static bool names_mount(const json_t *project, const char *service, const json_t *mount,
                        const char *name)
{
    const char *source = member_text(mount, "source");
    const size_t bytes = strlen(service);
    const bool by_target = strncmp(name, service, bytes) == 0 && name[bytes] == ':' &&
                           member_is(mount, "target", name + bytes + 1);
    if (member_is(mount, "type", "volume")) {
        return *source != 0 &&
               (strcmp(source, name) == 0 || (by_target && member_is(mount, "subpath", "")));
    }
    return member_is(mount, "type", "bind") && !member_flag(mount, "read_only") &&
           (by_target ||
            volume_catalog_names_path(member_text(project, "directory"), name, source));
}

json_t *import_find_mount(json_t *project, const char *name)
{
    const char *key;
    json_t *service, *mount;
    json_object_foreach (json_object_get(project, "services"), key, service) {
        for (size_t at = 0; (mount = member_item(service, "mounts", at)) != NULL; at++) {
            if (names_mount(project, key, mount, name)) {
                return mount;
            }
        }
    }
    return NULL;
}

/* Where the next `up` looks for it. Returns NULL, or what is wrong. */
static const char *find_source(const struct plan *plan, json_t *catalog, const char *name,
                               char source[COMPOSE_SOURCE_BYTES])
{
    const json_t *mount = import_find_mount(plan->project, name);
    const json_t *bind = json_object_get(mount, "bind");
    const json_t *entry =
        volume_catalog_find(catalog, member_text(plan->project, "directory"), name);
    if (member_is(mount, "type", "volume")) {
        compose_volume_source(plan, member_text(mount, "source"), source);
        return NULL;
    }
    if (member_flag(mount, "is_file") || member_is(entry, "content", "file")) {
        return "it is a single file; use `cp`";
    }
    if (!member_is(mount, "subpath", "")) {
        return fault("it is part of %.300s; import that, or use `cp`", member_text(bind, "path"));
    }
    text_copy(source, COMPOSE_SOURCE_BYTES, member_text(bind != NULL ? bind : entry, "source"));
    return *source != 0 ? NULL : "there is no such volume or writable bind mount; see `volumes`";
}

/* The runtime checks this again at the end. */
static const char *check_entry(const json_t *entry, const struct volume_import *import)
{
    const bool loses_data = member_is(entry, "content", "data") && !import->may_replace;
    if (!member_is(entry, "user", "") && !import->may_restart) {
        return fault("%s uses it; stop that service, or add --restart%s",
                     member_text(entry, "user"),
                     loses_data ? "; it also has data, which only --replace deletes" : "");
    }
    return loses_data ? "it has data; add --replace to delete that" : NULL;
}

static enum outcome stage(struct plan *plan, int tar, const char *source)
{
    const struct data_transfer transfer = {
        .cluster = plan->cluster,
        .what = WHAT,
        .words = (const char *[]){CONTAINER_RUNTIME, "stage", source, NULL},
        .is_upload = true,
        .tar = tar};
    TRY(place_make_room(plan->cluster, data_archive_bytes(tar),
                        (uint64_t)member_number(plan->world, "free")));
    TRY(projects_pack(plan));
    TRY(upload_send(&plan->upload, plan->cluster));
    return data_transfer_run(&transfer) == OUTCOME_OK
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_FAILED, "nothing was imported");
}

static enum outcome commit(struct plan *plan, const struct volume_import *import,
                           const char *source)
{
    char flags[32];
    struct undo undo;
    const enum outcome outcome = undo_prepare(plan->cluster, WHAT, import->may_replace, "", &undo);
    if (outcome != OUTCOME_OK) {
        (void)!runtime_prepare(plan->cluster, &plan->world); /* discards the new files */
        return outcome;
    }
    (void)snprintf(flags, sizeof flags, "%s %s", import->may_replace ? "replace" : "-",
                   import->may_restart ? "restart" : "-");
    TRY(runtime_change(plan->cluster, WHAT,
                       (const char *[]){CONTAINER_RUNTIME, "import", source, flags}, 4));
    progress("imported %s", import->name);
    undo_advise(plan->cluster, &undo);
    return OUTCOME_OK;
}

enum outcome import_run(struct plan *plan, const struct volume_import *import)
{
    char source[COMPOSE_SOURCE_BYTES];
    json_t *catalog;
    TRY(runtime_prepare(plan->cluster, &plan->world));
    TRY(projects_choose(plan, false));
    choice_make(plan);
    compose_binds_assign(plan);
    TRY(volume_catalog_read(plan, WHAT, &catalog));
    const char *wrong = find_source(plan, catalog, import->name, source);
    wrong = wrong != NULL ? wrong : check_entry(json_object_get(catalog, source), import);
    json_decref(catalog);
    if (wrong != NULL) {
        return outcome_fail(OUTCOME_FAILED, "cannot import %s: %s", import->name, wrong);
    }
    TRY(stage(plan, import->tar, source));
    return commit(plan, import, source);
}

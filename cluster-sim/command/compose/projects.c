#include "cluster-sim/command/compose/projects.h"

#include <stdio.h>
#include <stdlib.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/json_member.h"
#include "cluster-sim/command/compose/identity.h"
#include "include/check.h"

json_t *projects_installed(json_t *world)
{
    json_t *records = json_object_get(world, "projects"), *images = json_object(), *service;
    const char *suffix = member_text(world, "suffix"), *name;
    json_object_foreach (json_object_get(world, "services"), name, service) {
        json_object_set(images, name, json_object_get(service, "image"));
    }
    if (json_object_size(images) == 0) {
        json_decref(images);
        return NULL;
    }
    if (!json_is_object(json_object_get(records, suffix))) {
        json_object_set_new(records, suffix, json_object());
    }
    json_object_set_new(json_object_get(records, suffix), "services", images);
    return json_object_get(records, suffix);
}

const char *projects_describe(const json_t *record)
{
    static char text[400];
    json_t *services = json_object_get(record, "services");
    text_copy(text, sizeof text,
              member_is(record, "name", "")
                  ? fault("a project of an earlier release (with the service %.128s)",
                          json_object_size(services) == 0
                              ? "-"
                              : json_object_iter_key(json_object_iter(services)))
                  : fault("the project %.128s (%.240s)", member_text(record, "name"),
                          member_text(record, "directory")));
    return text;
}

/* An external volume belongs to no project, unless the new one would take it for its own. */
static bool is_data_of(const struct plan *plan, const char *path, const char *suffix)
{
    const char *name = path + strcspn(path, "/") + (strchr(path, '/') != NULL);
    if (strcmp(name + strcspn(name, "@"), suffix) != 0) {
        return false;
    }
    if (strncmp(path, "volumes/", strlen("volumes/")) != 0) {
        return strncmp(path, "binds/", strlen("binds/")) == 0 ||
               strncmp(path, "anonymous/", strlen("anonymous/")) == 0;
    }
    const json_t *volume = json_object_get(json_object_get(plan->project, "volumes"), name);
    return !member_flag(json_object_get(plan->world, "external"), name) ||
           (volume != NULL && !member_flag(volume, "external"));
}

static bool has_remains(const struct plan *plan)
{
    const char *name;
    json_t *value;
    bool found = false;
    json_object_foreach (json_object_get(plan->world, "services"), name, value) {
        found = found || !member_is(value, "state", "down");
    }
    json_object_foreach (json_object_get(plan->world, "has"), name, value) {
        found = found || is_data_of(plan, name, member_text(plan->world, "suffix"));
    }
    return found;
}

static enum outcome refuse(const struct plan *plan, const json_t *installed)
{
    (void)outcome_fail(
        OUTCOME_FAILED, "%s has %s, and this file is of another project, %s; nothing was changed",
        plan->cluster->shown, projects_describe(installed), member_text(plan->project, "name"));
    progress("to run both, name another cluster; to stop that project and set its data aside, add "
             "--replace");
    if (member_is(installed, "name", "")) {
        progress("if this is that project, run `up` once with the services that it has now");
    } else {
        progress("%s", fault("if this is that project, set `name: %.128s` in the file",
                             member_text(installed, "name")));
    }
    return OUTCOME_FAILED;
}

/* A project that was set aside gets its own data again. */
static void find_record(struct plan *plan, json_t *identity)
{
    json_t *records = json_object_get(plan->world, "projects"), *record;
    const char *suffix;
    json_object_foreach (records, suffix, record) {
        /* A record without a name matches more files, so it comes last. */
        if (identity_matches(record, identity) && member_is(plan->record, "name", "")) {
            plan->record = record;
            text_copy(plan->suffix, sizeof plan->suffix, suffix);
        }
    }
    if (plan->record != NULL) {
        progress("%s gets the data back that it had in this world",
                 projects_describe(plan->record));
        return;
    }
    for (unsigned number = 1; json_object_get(records, plan->suffix) != NULL; number++) {
        (void)snprintf(plan->suffix, sizeof plan->suffix, number == 1 ? "@%.32s" : "@%.32s-%u",
                       member_text(identity, "name"), number);
    }
    plan->record = json_object();
    json_object_set_new(records, plan->suffix, plan->record);
}

static enum outcome choose(struct plan *plan, json_t *identity, bool may_replace)
{
    json_t *installed = projects_installed(plan->world);
    json_t *records = json_object_get(plan->world, "projects");
    if (installed != NULL && identity_matches(installed, identity)) {
        plan->record = installed;
        text_copy(plan->suffix, sizeof plan->suffix, member_text(plan->world, "suffix"));
        if (may_replace) {
            progress("no project is replaced, since this file is of %s",
                     projects_describe(installed));
        }
        return OUTCOME_OK;
    }
    plan->replaces = installed != NULL && has_remains(plan);
    if (plan->replaces && !may_replace) {
        return refuse(plan, installed);
    }
    if (installed != NULL && !plan->replaces) {
        json_object_del(records, member_text(plan->world, "suffix"));
    }
    find_record(plan, identity);
    if (json_object_size(records) > COMPOSE_PROJECTS_MAX) {
        return outcome_fail(OUTCOME_FAILED,
                            "a world keeps the data of at most %d projects; name another cluster",
                            COMPOSE_PROJECTS_MAX);
    }
    if (plan->replaces) {
        progress("%s will be stopped; its volumes and bind mounts stay in the world, and `up "
                 "--replace` with its file brings it back",
                 projects_describe(installed));
    }
    if (plan->replaces && member_is(installed, "name", "")) {
        json_object_set(installed, "old_services", json_object_get(plan->world, "services"));
    }
    json_object_set_new(plan->world, "services", json_object());
    return OUTCOME_OK;
}

enum outcome projects_choose(struct plan *plan, bool may_replace)
{
    json_t *identity = identity_of(plan->project);
    const enum outcome outcome = choose(plan, identity, may_replace);
    json_decref(identity);
    return outcome;
}

enum outcome projects_pack(struct plan *plan)
{
    json_t *identity = identity_of(plan->project);
    json_object_del(identity, "inactive");
    json_object_del(plan->record, "old_services");
    json_object_update_new(plan->record, identity);
    char *text = json_dumps(json_object_get(plan->world, "projects"), JSON_COMPACT);
    CHECK(text != NULL);
    const char *wrong = strlen(text) > COMPOSE_REPORT_BYTES_MAX / 2
                            ? "they are too large; use fewer bind mounts"
                            : upload_add_text(&plan->upload, "incoming/projects", &upload_private,
                                              text, strlen(text));
    free(text);
    return wrong == NULL ? OUTCOME_OK : plan_refuse("the records of the projects", wrong);
}

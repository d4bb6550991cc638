#include "cluster-sim/command/compose/cli/context.h"

#include <stdlib.h>
#include <strings.h>

#include "cluster-sim/command/base/json_member.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/cluster/enter.h"
#include "cluster-sim/command/compose/identity.h"
#include "cluster-sim/command/compose/place.h"
#include "cluster-sim/command/compose/projects.h"
#include "cluster-sim/command/compose/runtime.h"
#include "cluster-sim/command/nodes/release.h"
#include "include/check.h"
#include "include/world/container_store.h"

const char *const *compose_words(const struct arguments *arguments)
{
    const char **words = calloc((size_t)arguments->word_count + 1, sizeof *words);
    CHECK(words != NULL);
    return memcpy(words, arguments->words, (size_t)arguments->word_count * sizeof *words);
}

bool compose_setting(const char *name)
{
    const char *value = getenv(name);
    return value != NULL && (strcmp(value, "1") == 0 || strcasecmp(value, "true") == 0);
}

static enum outcome refuse_service(const struct compose *compose, const char *name)
{
    return outcome_fail(OUTCOME_FAILED, "no such service: %s; see: %s compose %s config --services",
                        name, command_name(), compose->directory);
}

enum outcome compose_read(struct compose *compose, const char *const *services)
{
    compose->source.targets = services;
    compose->source.found = json_object();
    TRY(plan_read(&compose->source, &compose->project));
    for (; services != NULL && *services != NULL; services++) {
        if (!compose_enables(compose, *services)) {
            return refuse_service(compose, *services);
        }
    }
    return OUTCOME_OK;
}

/* Stricter than `up`, which follows a renamed checkout: as in Docker, the names must be equal.
 * A file with errors does not keep its own project from being inspected or stopped. */
static bool is_project(const struct compose *compose, json_t *record)
{
    const json_t *found = compose->source.found;
    if (compose->project != NULL) {
        json_t *identity = identity_of(compose->project);
        const bool matches = identity_matches(record, identity);
        json_decref(identity);
        return matches && (member_is(record, "name", "") ||
                           member_is(record, "name", member_text(found, "name")));
    }
    if (member_flag(found, "has_no_file")) {
        const char *name =
            compose->source.name != NULL ? compose->source.name : getenv("COMPOSE_PROJECT_NAME");
        return name == NULL || *name == 0 || member_is(record, "name", name);
    }
    return !member_is(found, "name", "") && member_is(record, "name", member_text(found, "name")) &&
           member_is(record, "directory", member_text(found, "directory")) &&
           member_is(record, "file", member_text(found, "file"));
}

static enum outcome check_project(const struct compose *compose, const json_t *errors)
{
    json_t *record = projects_installed(compose->world);
    if (json_array_size(errors) > 0 && !member_flag(compose->source.found, "has_no_file")) {
        progress("%s", json_string_value(json_array_get(errors, 0)));
    }
    if (record == NULL || is_project(compose, record)) {
        return OUTCOME_OK;
    }
    return outcome_fail(OUTCOME_FAILED,
                        "%s has %s, and this command is for another project; nothing was changed; "
                        "run it in that directory, with the -f and -p that `up` had, or first "
                        "change the project with `up --replace`",
                        compose->cluster->shown, projects_describe(record));
}

static enum outcome list(struct compose *compose, unsigned flags)
{
    if (cluster_size(compose->cluster) == 0) {
        TRY(enter_for_command(compose->cluster, compose->directory, compose->command));
        TRY(release_check_command(compose->cluster, compose->what));
    }
    scratch_choose(".");
    TRY((flags & COMPOSE_LOCK) != 0 ? runtime_lock(compose->cluster) : OUTCOME_OK);
    TRY(runtime_list(compose->cluster, compose->what, (flags & COMPOSE_HEALTH) != 0,
                     &compose->world));
    if (json_is_null(json_object_get(compose->world, "projects"))) {
        json_object_set_new(compose->world, "projects", json_object());
    }
    return OUTCOME_OK;
}

enum outcome compose_open(struct compose *compose, unsigned flags)
{
    json_t *notices = json_array(), *errors = json_array();
    if (compose->source.found == NULL) {
        compose->source.found = json_object();
        compose->project = project_read(&compose->source, notices, errors);
    }
    enum outcome outcome = list(compose, flags);
    outcome = outcome == OUTCOME_OK ? check_project(compose, errors) : outcome;
    json_decref(notices);
    json_decref(errors);
    if (outcome == OUTCOME_OK && (flags & COMPOSE_RUNTIME) != 0 &&
        json_object_size(json_object_get(compose->world, "services")) > 0 &&
        member_number(compose->world, "version") < CONTAINER_VERSION) {
        TRY(runtime_bring(compose->cluster));
        return list(compose, flags);
    }
    return outcome;
}

bool compose_enables(const struct compose *compose, const char *name)
{
    const json_t *services = json_object_get(compose->source.found, "services");
    return services == NULL || json_object_get(services, name) != NULL;
}

enum outcome compose_choose(const struct compose *compose, const char *const *services,
                            json_t **chosen)
{
    json_t *present = json_object_get(compose->world, "services"), *service;
    const json_t *runs = json_object_get(compose->world, "runs");
    const json_t *defined =
        json_object_get(json_object_get(compose->source.found, "document"), "services");
    const char *name;
    for (size_t at = 0; services != NULL && (name = services[at]) != NULL; at++) {
        if (json_object_get(present, name) == NULL && json_object_get(defined, name) == NULL &&
            json_object_get(runs, name) == NULL) {
            return refuse_service(compose, name);
        }
    }
    *chosen = json_object();
    for (size_t at = 0; services != NULL && (name = services[at]) != NULL; at++) {
        json_object_set(*chosen, name, json_object_get(runs, name)); /* NULL sets nothing */
    }
    json_object_foreach (present, name, service) {
        if (plan_names_include(services, name) && !member_is(service, "state", "down")) {
            json_object_set(*chosen, name, service);
        }
    }
    return OUTCOME_OK;
}

enum outcome compose_open_images(struct compose *compose)
{
    compose->plan->project = compose->project;
    if (!place_has_cluster(compose->directory)) {
        progress("there is no cluster in %s yet, so the images stay on this machine",
                 compose->directory);
        scratch_choose(compose->directory);
        return OUTCOME_OK;
    }
    TRY(compose_open(compose, COMPOSE_LOCK));
    TRY(place_find(compose->cluster, &(struct up_request){0}));
    return runtime_prepare(compose->cluster, &compose->plan->world);
}

enum outcome compose_up(struct compose *compose, struct up_request request)
{
    TRY(compose->project == NULL ? compose_read(compose, request.services) : OUTCOME_OK);
    request.directory = compose->directory;
    request.removes_orphans = request.removes_orphans || compose_setting("COMPOSE_REMOVE_ORPHANS");
    request.ignores_orphans = compose_setting("COMPOSE_IGNORE_ORPHANS");
    compose->plan->project = compose->project;
    return up_run(compose->plan, &request);
}

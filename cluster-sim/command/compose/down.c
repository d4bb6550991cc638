/* `eidolon down`: removes the containers of the installed project, or of some of its services, and
 * on request their volumes. Each word must name a service or the Compose file of that project, and
 * all are checked before anything changes. */
#include "cluster-sim/command/compose/down.h"

#include <stdio.h>
#include <unistd.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/json_member.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/compose/identity.h"
#include "cluster-sim/command/compose/one_off.h"
#include "cluster-sim/command/compose/ports.h"
#include "cluster-sim/command/compose/projects.h"
#include "cluster-sim/command/compose/runtime.h"
#include "cluster-sim/command/compose/services.h"
#include "cluster-sim/command/compose/undo.h"
#include "cluster-sim/command/state/cluster.h"
#include "include/world/container_store.h"

const struct command_option down_volumes_option = {
    "--volumes", .letter = 'v',
    .help = "also delete the volumes that only these services mount, after keeping a "
            "restore point; bind mounts stay"};

/* NULL: it cannot be read. */
static json_t *read_identity(const char *path, const char *profiles)
{
    const struct project_source source = {
        .path = path, .profiles = profiles, .environment = environ};
    json_t *notices = json_array(), *errors = json_array();
    json_t *project = project_read(&source, notices, errors);
    json_t *identity = project == NULL ? NULL : identity_of(project);
    json_decref(project);
    json_decref(notices);
    json_decref(errors);
    return identity;
}

static bool is_recorded_path(const json_t *record, const char *path)
{
    char file[2 * PATH_MAX];
    const char *directory = member_text(record, "directory");
    (void)snprintf(file, sizeof file, "%s/%s", directory, member_text(record, "file"));
    return *directory != 0 && (file_is_same(path, directory) || file_is_same(path, file));
}

/* The project's own file counts even if it needs variables that `up` had and `down` lacks. */
static enum outcome check_file(const struct cluster *cluster, json_t *record, const char *word,
                               const char *path)
{
    json_t *identity = read_identity(path, NULL);
    identity = identity != NULL ? identity : read_identity(path, "*");
    const bool is_read = identity != NULL;
    const bool is_ours = (is_read && identity_matches(record, identity)) ||
                         (!member_flag(identity, "is_named") && is_recorded_path(record, path));
    json_decref(identity);
    if (is_ours) {
        return OUTCOME_OK;
    }
    return outcome_fail(is_read ? OUTCOME_FAILED : OUTCOME_NOT_FOUND,
                        "`%s` is %s, and %s has %s; nothing was changed; see: %s ps %s", word,
                        is_read ? "another project" : "no service and no valid Compose file",
                        cluster->shown, projects_describe(record), command_name(), cluster->shown);
}

/* Adds the services that the words name to the object `chosen`. A service goes before a file. */
static enum outcome choose(const struct cluster *cluster, const struct arguments *arguments,
                           json_t *world, json_t *chosen)
{
    char path[PATH_MAX];
    json_t *record = projects_installed(world);
    enum outcome outcome = OUTCOME_OK;
    for (int at = 1; outcome == OUTCOME_OK && at < arguments->word_count; at++) {
        const char *word = arguments_word(arguments, at);
        json_t *service = json_object_get(json_object_get(world, "services"), word);
        if (service != NULL) {
            json_object_set(chosen, word, service);
        } else if (at > 1 || *word == 0 || !cluster_resolve(cluster, word, path) ||
                   access(path, F_OK) != 0) {
            outcome = outcome_fail(OUTCOME_NOT_FOUND,
                                   "there is no Compose service%s `%s`; nothing was changed; see: "
                                   "%s ps %s",
                                   at > 1 ? "" : " or file", word, command_name(), cluster->shown);
        } else if (record != NULL) {
            outcome = check_file(cluster, record, word, path);
        }
    }
    return outcome;
}

/* An earlier runtime only serves to remove all containers, which then needs no room in the world. */
static enum outcome remove_services(const struct cluster *cluster, const json_t *world,
                                    json_t *chosen, bool deletes, json_t *options,
                                    struct undo *undo)
{
    if (!deletes && json_array_size(options) == 0 &&
        json_object_size(json_object_get(world, "runs")) == 0 &&
        json_object_size(chosen) == json_object_size(json_object_get(world, "services"))) {
        return runtime_change(cluster, "down", (const char *[]){CONTAINER_RUNTIME, "down"}, 2);
    }
    if (member_number(world, "version") < (json_array_size(options) == 0 ? 2 : CONTAINER_VERSION)) {
        TRY(runtime_bring(cluster));
    }
    TRY(undo_prepare(cluster, "down", deletes, "", undo));
    json_t *words = runtime_words("remove");
    runtime_add(words, NULL, deletes ? "volumes" : "containers");
    runtime_add_names(words, chosen);
    json_array_extend(words, options);
    return runtime_call(cluster, "down", words);
}

enum outcome down_run(struct cluster *cluster, json_t *world, json_t *chosen, bool deletes,
                      json_t *options)
{
    struct undo undo = {.number = 0};
    json_t *services = json_object_get(world, "services"), *service;
    json_t *runs = json_object_get(world, "runs");
    const bool is_all =
        json_object_size(chosen) == json_object_size(services) + json_object_size(runs);
    const char *name;
    const enum outcome outcome = remove_services(cluster, world, chosen, deletes, options, &undo);
    if (outcome == OUTCOME_OK) {
        progress("the %sservices are down; their %s stay", is_all ? "" : "named ",
                 deletes ? "bind mounts" : "volumes and bind mounts");
    }
    undo_advise(cluster, &undo);
    json_object_foreach (chosen, name, service) {
        json_object_del(services, name);
        json_object_del(runs, name);
    }
    return outcome == OUTCOME_OK ? compose_ports_keep(cluster, world) : outcome;
}

/* NOT_FOUND: a word names nothing. FAILED: also if it names another project. Both are reported. */
static enum outcome down_command(struct cluster *cluster, const struct arguments *arguments)
{
    json_t *world = NULL, *chosen = json_object();
    enum outcome outcome = runtime_lock(cluster);
    outcome = outcome == OUTCOME_OK ? runtime_list(cluster, "down", false, &world) : outcome;
    if (json_is_null(json_object_get(world, "projects"))) {
        json_object_set_new(world, "projects", json_object());
    }
    outcome = outcome == OUTCOME_OK ? choose(cluster, arguments, world, chosen) : outcome;
    if (outcome == OUTCOME_OK && json_object_size(json_object_get(world, "services")) == 0) {
        services_say_none(cluster);
        outcome = compose_ports_keep(cluster, NULL);
    } else if (outcome == OUTCOME_OK) {
        if (json_object_size(chosen) == 0) {
            json_object_update(chosen, json_object_get(world, "services"));
        }
        one_offs_add_to(chosen, world, false);
        outcome =
            down_run(cluster, world, chosen, arguments_has(arguments, &down_volumes_option), NULL);
    }
    json_decref(chosen);
    json_decref(world);
    return outcome;
}

const struct command cmd_down = {
    .name = "down",
    .form = "DIR [FILE] [SERVICE...] [OPTIONS]",
    .summary = "stop the application and remove its containers",
    .details =
        "Volumes, bind mounts and images stay for the next `up`, and the nodes keep running. With "
        "SERVICE, only those services stop. FILE must be of the project that the cluster has.",
    .options = {&down_volumes_option},
    .example = "down shop",
    .with = down_command,
};

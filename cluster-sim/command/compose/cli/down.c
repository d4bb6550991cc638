/* `compose down` and `compose rm`. */
#include "cluster-sim/command/compose/down.h"
#include "cluster-sim/command/base/json_member.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/compose/cli/context.h"
#include "cluster-sim/command/compose/cli/options.h"
#include "cluster-sim/command/compose/one_off.h"
#include "cluster-sim/command/compose/ports.h"
#include "cluster-sim/command/compose/runtime.h"
#include "cluster-sim/command/compose/services.h"

static const struct command_option images_option = {
    "--rmi", "all|local",
    .help = "also remove their images from the world; local: only builds without `image`"};
static const struct command_option force_option = {
    "--force", .letter = 'f', .help = "required: what they wrote outside of mounts is lost"};
static const struct command_option stop_option = {"--stop", .letter = 's',
                                                  .help = "also remove running containers"};
static const struct command_option anonymous_option = {
    "--volumes", .letter = 'v', .help = "also delete their anonymous volumes"};

static bool is_meant(const struct compose *compose, const char *const *named, const char *name)
{
    return *named != NULL ? plan_names_include(named, name) : compose_enables(compose, name);
}

/* Also those without a container: they may have volumes and images. */
static void choose(const struct compose *compose, const char *const *named, bool with_orphans,
                   json_t *chosen)
{
    const char *name;
    json_t *service;
    json_object_foreach (json_object_get(compose->world, "services"), name, service) {
        const bool is_inactive = plan_is_inactive(compose->source.found, name);
        if (is_meant(compose, named, name) ||
            (with_orphans && !is_inactive && !compose_enables(compose, name))) {
            json_object_set(chosen, name, service);
        } else if (*named == NULL && !member_is(service, "state", "down")) {
            progress("%s stays, since %s", name,
                     is_inactive ? "its profile is not enabled; name it, or add --profile"
                                 : "the file no longer has it; add --remove-orphans");
        }
    }
}

static void add_images(const struct compose *compose, json_t *chosen, const char *kind,
                       json_t *options)
{
    const char *name;
    json_t *service;
    json_object_foreach (chosen, name, service) {
        const json_t *file = json_object_get(json_object_get(compose->project, "services"), name);
        if (strcmp(kind, "all") == 0 || member_flag(json_object_get(file, "build"), "is_unnamed")) {
            runtime_add(options, "image", member_text(service, "image"));
            runtime_add(options, "image", member_optional(file, "image"));
        }
    }
}

/* The file may protect a volume that the containers still count as the project's own. */
static void add_volumes(const json_t *project, json_t *options)
{
    const char *name;
    json_t *volume;
    runtime_add(options, "volume", "");
    json_object_foreach (json_object_get(project, "volumes"), name, volume) {
        runtime_add(options, "volume", member_flag(volume, "external") ? NULL : name);
    }
}

static enum outcome remove_chosen(struct compose *compose, json_t *chosen, bool deletes,
                                  json_t *options)
{
    enum outcome outcome;
    if (json_object_size(chosen) == 0) {
        progress("there is no container to remove");
        outcome = compose_ports_keep(compose->cluster, compose->world);
    } else {
        outcome = down_run(compose->cluster, compose->world, chosen, deletes, options);
    }
    json_decref(chosen);
    json_decref(options);
    return outcome;
}

static enum outcome down_command(struct compose *compose, const struct arguments *arguments)
{
    const char *const *named = compose_words(arguments);
    const bool deletes = arguments_has(arguments, &down_volumes_option);
    json_t *chosen;
    compose->source.targets = named;
    TRY(compose_open(compose, COMPOSE_LOCK));
    if (deletes && compose->project == NULL && !member_flag(compose->source.found, "has_no_file")) {
        return outcome_fail(
            OUTCOME_FAILED,
            "the file has an error, so no volume is deleted; correct it, or leave out -v");
    }
    TRY(compose_choose(compose, named, &chosen));
    if (*named == NULL) {
        json_object_clear(chosen);
    }
    choose(compose, named,
           arguments_has(arguments, &compose_orphans_option) ||
               compose_setting("COMPOSE_REMOVE_ORPHANS"),
           chosen);
    one_offs_add_to(chosen, compose->world, *named == NULL);
    json_t *options = json_array();
    runtime_add(options, "grace", arguments_option(arguments, &compose_grace_option));
    if (deletes && compose->project != NULL) {
        add_volumes(compose->project, options);
    }
    if (arguments_has(arguments, &images_option)) {
        add_images(compose, chosen, arguments_option(arguments, &images_option), options);
    }
    return remove_chosen(compose, chosen, deletes, options);
}

static enum outcome rm_command(struct compose *compose, const struct arguments *arguments)
{
    const char *const *named = compose_words(arguments), *name;
    json_t *chosen, *service;
    if (!arguments_has(arguments, &force_option)) {
        return outcome_fail(
            OUTCOME_USAGE,
            "`rm` deletes what containers wrote outside of mounts; confirm that with -f");
    }
    TRY(compose_open(compose, COMPOSE_LOCK));
    TRY(compose_choose(compose, named, &chosen));
    json_object_foreach (json_object_get(compose->world, "services"), name, service) {
        if (!is_meant(compose, named, name) ||
            (services_is_active(service) && !arguments_has(arguments, &stop_option))) {
            json_object_del(chosen, name);
        }
    }
    json_object_foreach (json_object_get(compose->world, "runs"), name, service) {
        if (one_off_is_alive(service) && !arguments_has(arguments, &stop_option)) {
            json_object_del(chosen, name);
        } else if (plan_names_include(named, member_text(service, "service"))) {
            json_object_set(chosen, name, service);
        }
    }
    const bool deletes = arguments_has(arguments, &anonymous_option);
    json_t *options = json_array();
    runtime_add(options, "volume", deletes ? "" : NULL); /* no named one may go */
    runtime_add(options, "anonymous", deletes ? "" : NULL);
    return remove_chosen(compose, chosen, deletes, options);
}

const struct command compose_down = {
    .name = "compose DIR down",
    .form = "[OPTIONS] [SERVICE...]",
    .summary = "stop the services and remove their containers",
    .options = {&down_volumes_option, &compose_orphans_option, &compose_grace_option,
                &images_option},
    .example = "compose shop down",
    .in_project = down_command,
};

const struct command compose_rm = {
    .name = "compose DIR rm",
    .form = "[OPTIONS] [SERVICE...]",
    .summary = "remove stopped containers",
    .options = {&force_option, &stop_option, &anonymous_option},
    .example = "compose shop rm -f",
    .in_project = rm_command,
};

/* `compose start`, `stop`, `restart` and `kill`. They apply no change of the file. */
#include <signal.h>

#include "cluster-sim/command/base/deadline.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/compose/cli/context.h"
#include "cluster-sim/command/compose/cli/options.h"
#include "cluster-sim/command/compose/runtime.h"

static const struct command_option no_deps_option = {
    "--no-deps", .help = "leave out those that depend on SERVICE with `restart: true`"};
static const struct command_option signal_option = {
    "--signal", "SIGNAL", .letter = 's', .help = "its name or number", .fallback = "SIGKILL"};

/* `if_missing` is the outcome when a named service has no container, or none has. */
static enum outcome add_services(struct compose *compose, const struct arguments *arguments,
                                 enum outcome if_missing, json_t *words)
{
    const char *const *named = compose_words(arguments), *name, *missing = NULL;
    json_t *chosen, *service;
    TRY(compose_open(compose, COMPOSE_LOCK | COMPOSE_RUNTIME));
    for (size_t at = 0; if_missing != OUTCOME_OK && named[at] != NULL; at++) {
        if (json_object_get(json_object_get(compose->world, "runs"), named[at]) != NULL) {
            return outcome_fail(if_missing, "%s runs only once; use `run` again", named[at]);
        }
    }
    TRY(compose_choose(compose, named, &chosen));
    json_object_foreach (json_object_get(compose->world, "services"), name, service) {
        if (*named == NULL && !compose_enables(compose, name)) {
            json_object_del(chosen, name);
        }
    }
    for (; *named != NULL; named++) {
        missing = json_object_get(chosen, *named) == NULL ? *named : missing;
    }
    missing = missing == NULL && json_object_size(chosen) == 0 ? "the project" : missing;
    runtime_add_names(words, chosen);
    json_decref(chosen);
    return missing == NULL
               ? OUTCOME_OK
               : outcome_fail(if_missing,
                              "%s has no container; create it with: %s compose %s up -d", missing,
                              command_name(), compose->cluster->shown);
}

/* Takes `words`. */
static enum outcome call(struct compose *compose, const struct arguments *arguments,
                         enum outcome if_missing, json_t *words)
{
    const size_t before = json_array_size(words);
    const enum outcome outcome = add_services(compose, arguments, if_missing, words);
    if (outcome != OUTCOME_OK || json_array_size(words) == before) {
        json_decref(words);
        return outcome;
    }
    return runtime_call(compose->cluster, compose->what, words);
}

static enum outcome start_command(struct compose *compose, const struct arguments *arguments)
{
    json_t *words = runtime_words("start");
    runtime_add(words, "until", arguments_has(arguments, &compose_wait_option) ? NULL : "started");
    runtime_add(words, "timeout", arguments_option(arguments, &compose_wait_timeout_option));
    deadline_set(arguments_number(arguments, &compose_wait_timeout_option, 0));
    return call(compose, arguments, OUTCOME_FAILED, words);
}

static enum outcome stop_command(struct compose *compose, const struct arguments *arguments)
{
    json_t *words = runtime_words("stop");
    runtime_add(words, "grace", arguments_option(arguments, &compose_grace_option));
    return call(compose, arguments, OUTCOME_OK, words);
}

static enum outcome restart_command(struct compose *compose, const struct arguments *arguments)
{
    json_t *words = runtime_words("restart");
    runtime_add(words, "grace", arguments_option(arguments, &compose_grace_option));
    runtime_add(words, "no_deps", arguments_option(arguments, &no_deps_option));
    return call(compose, arguments, OUTCOME_FAILED, words);
}

/* As in Docker, no restart policy applies after SIGKILL. */
static enum outcome kill_command(struct compose *compose, const struct arguments *arguments)
{
    const char *name = arguments_option(arguments, &signal_option);
    const int number = name == NULL ? SIGKILL : project_signal_number(name);
    if (number == 0) {
        return outcome_fail(OUTCOME_USAGE, "--signal takes a signal such as SIGHUP, not `%s`",
                            name);
    }
    json_t *words = runtime_words(number == SIGKILL ? "stop" : "kill");
    json_array_append_new(words, number == SIGKILL ? json_string("grace=0")
                                                   : json_sprintf("signal=%d", number));
    return call(compose, arguments, OUTCOME_OK, words);
}

const struct command compose_start = {
    .name = "compose DIR start",
    .form = "[OPTIONS] [SERVICE...]",
    .summary = "start existing containers, with their dependencies",
    .options = {&compose_wait_option, &compose_wait_timeout_option},
    .example = "compose shop start web",
    .in_project = start_command,
};

const struct command compose_stop = {
    .name = "compose DIR stop",
    .form = "[OPTIONS] [SERVICE...]",
    .summary = "stop containers, and keep their files",
    .options = {&compose_grace_option},
    .example = "compose shop stop web",
    .in_project = stop_command,
};

const struct command compose_restart = {
    .name = "compose DIR restart",
    .form = "[OPTIONS] [SERVICE...]",
    .summary = "stop containers and start them again",
    .details = "Changes of the Compose file and of mounted files need `up -d`.",
    .options = {&compose_grace_option, &no_deps_option},
    .example = "compose shop restart web",
    .in_project = restart_command,
};

const struct command compose_kill = {
    .name = "compose DIR kill",
    .form = "[OPTIONS] [SERVICE...]",
    .summary = "send a signal to containers",
    .options = {&signal_option},
    .example = "compose shop kill -s SIGHUP web",
    .in_project = kill_command,
};

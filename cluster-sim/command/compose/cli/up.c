/* `compose up` and `compose create`. */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <unistd.h>

#include "cluster-sim/command/base/child.h"
#include "cluster-sim/command/base/deadline.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/client/shell.h"
#include "cluster-sim/command/compose/choice.h"
#include "cluster-sim/command/compose/cli/context.h"
#include "cluster-sim/command/compose/cli/logs.h"
#include "cluster-sim/command/compose/cli/options.h"
#include "cluster-sim/command/compose/place.h"
#include "cluster-sim/command/compose/ports.h"
#include "cluster-sim/command/compose/runtime.h"
#include "include/world/container_store.h"

static const struct command_option detach_option = {
    "--detach", .letter = 'd', .help = "return when the services have started"};
static const struct command_option pull_option = {"--pull", "always|missing|never|policy",
                                                  .help = "when to ask a registry",
                                                  .fallback = "pull_policy, or missing"};
static const struct command_option quiet_pull_option = {
    "--quiet-pull", .help = "as in Docker; a pull never shows progress bars"};
static const struct command_option build_option = {"--build", .help = "build the images first"};
static const struct command_option no_build_option = {
    "--no-build", .help = "build no image, even if it is missing"};
static const struct command_option force_option = {
    "--force-recreate", .help = "also replace containers that have not changed"};
static const struct command_option force_deps_option = {
    "--always-recreate-deps", .help = "do so for the dependencies of SERVICE"};
static const struct command_option no_recreate_option = {"--no-recreate",
                                                         .help = "replace no container"};
static const struct command_option no_deps_option = {
    "--no-deps", .help = "leave out the dependencies of SERVICE"};
static const struct command_option no_start_option = {"--no-start",
                                                      .help = "only create the containers"};
static const struct command_option abort_option = {
    "--abort-on-container-exit", .help = "stop all when one exits, and return its exit code"};
static const struct command_option failure_option = {"--abort-on-container-failure",
                                                     .help = "do so only when one fails"};
static const struct command_option code_option = {
    "--exit-code-from", "SERVICE",
    .help = "stop all when one exits, and return the exit code of this one"};
static const struct command_option attach_option = {
    "--attach", "SERVICE", .list = OPTION_REPEATED,
    .help = "show only this service's output; repeatable"};
static const struct command_option no_attach_option = {
    "--no-attach", "SERVICE", .list = OPTION_REPEATED,
    .help = "hide this service's output; repeatable"};
static const struct command_option attach_deps_option = {
    "--attach-dependencies", .help = "also show the output of the dependencies of SERVICE"};
static const struct command_option no_color_option = {"--no-color", .help = "print no colors"};
static const struct command_option no_prefix_option = {"--no-log-prefix",
                                                       .help = "print no service names"};
static const struct command_option timestamps_option = {"--timestamps",
                                                        .help = "print the time of each line"};
static const struct command_option scale_option = {
    "--scale", .refused = "a service has one container; define several services"};
static const struct command_option renew_option = {
    "--renew-anon-volumes", .letter = 'V',
    .help = "replace the containers, and delete their anonymous volumes"};
static const struct command_option assume_yes_option = {
    "--yes", .letter = 'y', .help = "as in Docker; there are never any questions"};
static const struct command_option watch_option = {"--watch", .letter = 'w',
                                                   .refused = "run `up -d` after a change"};

static enum outcome exclude(const struct arguments *arguments, const struct command_option *one,
                            const struct command_option *other)
{
    return arguments_has(arguments, one) && arguments_has(arguments, other)
               ? outcome_fail(OUTCOME_USAGE, "%s and %s are incompatible; leave one out", one->name,
                              other->name)
               : OUTCOME_OK;
}

/* The options that `up` and `create` share. */
static enum outcome take_request(const struct arguments *arguments, struct up_request *request)
{
    const char *pull = arguments_option(arguments, &pull_option);
    TRY(exclude(arguments, &build_option, &no_build_option));
    TRY(exclude(arguments, &force_option, &no_recreate_option));
    *request = (struct up_request){
        .services = compose_words(arguments),
        .pull = pull != NULL && strcmp(pull, "policy") == 0 ? NULL : pull,
        .build = arguments_has(arguments, &build_option)      ? UP_BUILD_ALWAYS
                 : arguments_has(arguments, &no_build_option) ? UP_BUILD_NEVER
                                                              : UP_BUILD_MISSING,
        .recreate = arguments_has(arguments, &force_option)         ? UP_RECREATE_NAMED
                    : arguments_has(arguments, &no_recreate_option) ? UP_RECREATE_NONE
                                                                    : UP_RECREATE_CHANGED,
        .removes_orphans = arguments_has(arguments, &compose_orphans_option),
    };
    return OUTCOME_OK;
}

static enum outcome take_up_request(const struct arguments *arguments, struct up_request *request)
{
    static const struct command_option *const attached[] = {
        &abort_option, &failure_option, &code_option, &attach_option, &attach_deps_option, NULL};
    for (size_t at = 0; attached[at] != NULL; at++) {
        TRY(exclude(arguments, &detach_option, attached[at]));
        TRY(exclude(arguments, &compose_wait_option, attached[at]));
        TRY(exclude(arguments, &no_start_option, attached[at]));
    }
    TRY(exclude(arguments, &abort_option, &failure_option));
    TRY(exclude(arguments, &no_start_option, &compose_wait_option));
    TRY(exclude(arguments, &force_deps_option, &no_recreate_option));
    TRY(exclude(arguments, &renew_option, &no_recreate_option));
    TRY(take_request(arguments, request));
    request->renews_volumes = arguments_has(arguments, &renew_option);
    if (request->renews_volumes) {
        request->recreate = UP_RECREATE_NAMED;
    }
    if (arguments_has(arguments, &force_deps_option)) {
        request->recreate =
            request->recreate == UP_RECREATE_NAMED ? UP_RECREATE_ALL : UP_RECREATE_DEPENDENCIES;
    }
    request->aborts = arguments_has(arguments, &abort_option) ||
                      arguments_has(arguments, &failure_option) ||
                      arguments_has(arguments, &code_option);
    request->sizes = arguments;
    request->timeout_s = arguments_option(arguments, &compose_wait_timeout_option);
    request->grace_s = arguments_option(arguments, &compose_grace_option);
    request->no_deps = arguments_has(arguments, &no_deps_option);
    request->no_start = arguments_has(arguments, &no_start_option);
    request->waits = arguments_has(arguments, &compose_wait_option);
    request->listen = arguments_option(arguments, &compose_listen_option);
    request->may_replace = arguments_has(arguments, &up_replace_option);
    request->is_attached =
        !arguments_has(arguments, &detach_option) && !request->waits && !request->no_start;
    return OUTCOME_OK;
}

/* --- Attached --- */

/* Adds the services that the request starts to `started`. Options may name only those. */
static enum outcome find_started(const struct compose *compose, const struct arguments *arguments,
                                 const struct up_request *request, json_t *started)
{
    static struct plan trial;
    trial.project = compose->project;
    trial.request = request;
    choice_make(&trial);
    choice_narrow(&trial);
    for (size_t at = 0; at < trial.count; at++) {
        json_object_set(started, trial.services[at].name, trial.services[at].file);
    }
    for (unsigned at = 0; at <= arguments->repeat_count; at++) {
        const char *name = at < arguments->repeat_count ? arguments->repeats[at].value
                                                        : arguments_option(arguments, &code_option);
        if (name != NULL && json_object_get(started, name) == NULL) {
            return outcome_fail(OUTCOME_FAILED,
                                "no such service among those to start: %s; correct the option",
                                name);
        }
    }
    return OUTCOME_OK;
}

static bool names(const struct arguments *arguments, const struct command_option *option,
                  const char *service)
{
    const char *name;
    for (unsigned at = 0; (name = arguments_repeated(arguments, option, at)) != NULL; at++) {
        if (strcmp(name, service) == 0) {
            return true;
        }
    }
    return false;
}

static enum outcome follow(const struct compose *compose, const struct arguments *arguments,
                           json_t *started)
{
    char *shown[BRIDGE_HOST_LAST];
    struct logs_request request = {.services = shown,
                                   .follows = true,
                                   .is_attached = true,
                                   .ansi = compose->ansi,
                                   .timestamps = arguments_has(arguments, &timestamps_option),
                                   .no_prefix = arguments_has(arguments, &no_prefix_option),
                                   .no_color = arguments_has(arguments, &no_color_option)};
    for (void *at = json_object_iter(started); at != NULL;
         at = json_object_iter_next(started, at)) {
        const char *name = json_object_iter_key(at);
        const bool is_wanted = arguments_has(arguments, &attach_option)
                                   ? names(arguments, &attach_option, name)
                                   : arguments_has(arguments, &attach_deps_option) ||
                                         plan_names_include(compose->source.targets, name);
        const json_t *file = json_object_get(json_object_get(compose->project, "services"), name);
        const bool is_hidden = json_is_false(json_object_get(file, "attach")) &&
                               !arguments_has(arguments, &attach_option);
        if (is_wanted && !is_hidden && !names(arguments, &no_attach_option, name)) {
            shown[request.count++] = (char *)name;
        }
    }
    return request.count == 0 ? OUTCOME_OK : compose_logs_print(compose->cluster, &request);
}

/* Whether it succeeded. Some codes may be the runtime's own; the services may then still run. */
static bool await_follower(pid_t child, int code)
{
    const bool is_bounded = code == SHELL_FAILED || code == CONTAINER_FAILED ||
                            code == 128 + SIGHUP || code == 128 + SIGQUIT;
    return (is_bounded && child_runs(child, DEADLINE_CLIENT_S * 1000)) || child_wait(child) == 0;
}

static json_t *attached_words(const char *verb, const struct arguments *arguments, json_t *started)
{
    json_t *words = runtime_words(verb);
    runtime_add_names(words, started);
    runtime_add(words, "attached", "");
    runtime_add(words, "grace", arguments_option(arguments, &compose_grace_option));
    return words;
}

/* The runtime waits for the services and gets the signals. A child prints the output meanwhile; it
 * has its own session, so that it still prints what they write after Ctrl-C. */
static enum outcome attend(const struct compose *compose, const struct arguments *arguments,
                           json_t *started)
{
    const struct child_setup setup = {.has_own_session = true, .death_signal = SIGKILL};
    (void)fflush(stdout);
    const pid_t child = freopen("/dev/null", "r", stdin) == NULL ? -1 : child_fork(&setup);
    if (child < 0) {
        return outcome_fail(OUTCOME_FAILED,
                            "the services run, but their output cannot be followed: %s",
                            strerror(errno));
    }
    if (child == 0) {
        _exit((int)follow(compose, arguments, started));
    }
    const bool aborts =
        arguments_has(arguments, &abort_option) || arguments_has(arguments, &code_option);
    json_t *words = attached_words("attend", arguments, started);
    runtime_add(words, "abort",
                arguments_has(arguments, &failure_option) ? "failure"
                : aborts                                  ? "exit"
                                                          : NULL);
    runtime_add(words, "code_from", arguments_option(arguments, &code_option));
    const int code = runtime_attend(compose->cluster, compose->what, words);
    if (code == 128 + SIGINT || code == 128 + SIGTERM) { /* it may not have been ready for that */
        TRY(runtime_call(compose->cluster, compose->what,
                         attached_words("stop", arguments, started)));
    }
    return await_follower(child, code) || code != 0 ? (enum outcome)code : OUTCOME_FAILED;
}

static enum outcome up_command(struct compose *compose, const struct arguments *arguments)
{
    struct up_request request;
    TRY(take_up_request(arguments, &request));
    TRY(compose_read(compose, request.services));
    json_t *started = json_object();
    enum outcome outcome = find_started(compose, arguments, &request, started);
    outcome = outcome == OUTCOME_OK ? compose_up(compose, request) : outcome;
    if (outcome == OUTCOME_OK) {
        up_print_ports(compose->plan);
        outcome = request.is_attached ? attend(compose, arguments, started) : outcome;
    }
    json_decref(started);
    return outcome;
}

static enum outcome create_command(struct compose *compose, const struct arguments *arguments)
{
    struct up_request request;
    TRY(take_request(arguments, &request));
    request.no_start = true;
    return compose_up(compose, request);
}

const struct command compose_up_command = {
    .name = "compose DIR up",
    .form = "[OPTIONS] [SERVICE...]",
    .summary = "create or update the services, and start them",
    .details = "Creates and starts the cluster if needed. Without -d or --wait it shows the output "
               "of the services until they have exited, and Ctrl-C stops them.",
    .options = {&detach_option,        &compose_wait_option, &compose_wait_timeout_option,
                &pull_option,          &quiet_pull_option,   &build_option,
                &no_build_option,      &force_option,        &force_deps_option,
                &no_recreate_option,   &renew_option,        &assume_yes_option,
                &no_deps_option,       &no_start_option,     &compose_orphans_option,
                &compose_grace_option, &abort_option,        &failure_option,
                &code_option,          &attach_option,       &no_attach_option,
                &attach_deps_option,   &no_color_option,     &no_prefix_option,
                &timestamps_option,    &up_replace_option,   &compose_listen_option,
                &up_nodes_option,      &up_size_option,      &up_memory_option,
                &up_cpu_option,        &up_accel_option,     &scale_option,
                &watch_option},
    .example = "compose shop up -d",
    .in_project = up_command,
};

const struct command compose_create = {
    .name = "compose DIR create",
    .form = "[OPTIONS] [SERVICE...]",
    .summary = "create the containers without starting them",
    .options = {&pull_option, &quiet_pull_option, &build_option, &no_build_option, &force_option,
                &no_recreate_option, &compose_orphans_option, &assume_yes_option, &scale_option},
    .example = "compose shop create",
    .in_project = create_command,
};

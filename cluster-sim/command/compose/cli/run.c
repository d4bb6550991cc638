/* `compose DIR run`: `up` starts the dependencies and creates a one-off container, under the
 * lock. The container then runs without that lock, so other commands work beside it. */
#include <ctype.h>
#include <stdio.h>
#include <unistd.h>

#include "cluster-sim/command/base/json_member.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/compose/cli/call.h"
#include "cluster-sim/command/compose/cli/context.h"
#include "cluster-sim/command/compose/cli/options.h"
#include "cluster-sim/command/compose/file/override.h"
#include "cluster-sim/command/compose/file/text.h"
#include "cluster-sim/command/compose/one_off.h"
#include "cluster-sim/command/compose/place.h"
#include "cluster-sim/command/compose/ports.h"
#include "cluster-sim/command/compose/runtime.h"
#include "include/check.h"

static const struct command_option rm_option = {"--rm", .help = "remove the container at its end"};
static const struct command_option name_option = {"--name", "NAME", .help = "the container's name",
                                                  .fallback = "SERVICE-run-RANDOM"};
static const struct command_option entrypoint_option = {
    "--entrypoint", "COMMAND", .help = "run this with the arguments", .fallback = "the service's"};
static const struct command_option no_deps_option = {"--no-deps", .help = "start no other service"};
static const struct command_option ports_option = {"--service-ports", .letter = 'P',
                                                   .help = "publish the service's ports"};
static const struct command_option publish_option = {"--publish",
                                                     "PORTS",
                                                     .letter = 'p',
                                                     .list = OPTION_REPEATED,
                                                     .help = "publish a port, as in 8080:80",
                                                     .fallback = "none"};
static const struct command_option volume_option = {
    "--volume",
    "MOUNT",
    .letter = 'v',
    .list = OPTION_REPEATED,
    .help = "also mount VOLUME:PATH or ./SOURCE:PATH:ro",
    .fallback = "none"};
static const struct command_option build_option = {"--build", .help = "build the images first"};
static const struct command_option pull_option = {"--pull", "always|missing|never",
                                                  .help = "when to ask a registry",
                                                  .fallback = "pull_policy, or missing"};
static const struct command_option quiet_pull_option = {
    "--quiet-pull", .help = "as in Docker; a pull never shows progress bars"};
static const struct command_option refused[] = {
    {"--use-aliases", .refused = "a one-off container has no name in the DNS; use `up SERVICE`"},
    {"--cap-add", .refused = "set `cap_add` in the file"},
    {"--cap-drop", .refused = "set `cap_drop` in the file"},
    {"--env-from-file", .refused = "use -e, or `env_file` in the file"},
    {"--label", .letter = 'l', .refused = "containers have no labels; use --name"},
};

enum { NAME_BYTES_MAX = 63 }; /* it is also the host name */

/* --- The container --- */

static enum outcome choose_name(const struct arguments *arguments, const char **name)
{
    static char made[NAME_BYTES_MAX + 1];
    const char *given = arguments_option(arguments, &name_option);
    if (given != NULL && (!isalnum((unsigned char)*given) || strlen(given) > NAME_BYTES_MAX ||
                          !text_consists_of(given, TEXT_ALPHANUMERIC "_.-"))) {
        return outcome_fail(OUTCOME_USAGE,
                            "--name takes up to %d letters, digits and _.- that begin with a "
                            "letter or digit, not `%s`",
                            NAME_BYTES_MAX, given);
    }
    unsigned number = 0;
    const bool is_random = getentropy(&number, sizeof number) == 0;
    CHECK(is_random);
    (void)snprintf(made, sizeof made, "%.50s-run-%08x", arguments_word(arguments, 0), number);
    *name = given != NULL ? given : made;
    return OUTCOME_OK;
}

static enum outcome override(const struct compose *compose, const struct command_option *option,
                             const char *text, json_t *service)
{
    char directory[PATH_MAX] = "";
    json_t *valid = json_pack("[ss]", text, getcwd(directory, sizeof directory));
    if (valid == NULL) {
        return outcome_fail(OUTCOME_USAGE, "%s needs its value and the working directory in UTF-8",
                            option->name);
    }
    json_t *notices = json_array(), *errors = json_array();
    override_apply(&compose->source, directory, option->name, text, service, notices, errors);
    for (size_t at = 0; at < json_array_size(notices); at++) {
        progress("%s", json_string_value(json_array_get(notices, at)));
    }
    const char *error = json_string_value(json_array_get(errors, 0));
    const enum outcome outcome =
        error == NULL ? OUTCOME_OK : outcome_fail(OUTCOME_USAGE, "%s", error);
    json_decref(errors);
    json_decref(notices);
    json_decref(valid);
    return outcome;
}

static enum outcome apply_options(const struct compose *compose, const struct arguments *arguments,
                                  json_t *service)
{
    const char *text = arguments_option(arguments, &entrypoint_option);
    TRY(call_read_process(arguments, service));
    TRY(text == NULL ? OUTCOME_OK : override(compose, &entrypoint_option, text, service));
    if (arguments->rest_count > 0) {
        json_object_set_new(service, "command", json_array());
    }
    for (int at = 0; at < arguments->rest_count; at++) {
        json_array_append_new(json_object_get(service, "command"),
                              json_string_nocheck(arguments->rest[at]));
    }
    if (!arguments_has(arguments, &ports_option)) {
        json_array_clear(json_object_get(service, "ports"));
    }
    if (arguments_has(arguments, &publish_option) &&
        (arguments_has(arguments, &ports_option) || !member_is(service, "network_mode", ""))) {
        return outcome_fail(OUTCOME_USAGE,
                            "--publish excludes --service-ports and `network_mode`; leave it out");
    }
    for (unsigned at = 0; (text = arguments_repeated(arguments, &publish_option, at)) != NULL;
         at++) {
        TRY(override(compose, &publish_option, text, service));
    }
    for (unsigned at = 0; (text = arguments_repeated(arguments, &volume_option, at)) != NULL;
         at++) {
        TRY(override(compose, &volume_option, text, service));
    }
    json_object_set_new(service, "healthcheck", json_pack("{s[s]}", "test", "NONE"));
    return OUTCOME_OK;
}

/* --- Its run --- */

static void print_ports(const struct plan *plan)
{
    char address[PORT_ADDRESS_BYTES];
    const struct plan_service *run = &plan->services[plan->count - 1];
    const json_t *port;
    for (size_t at = 0; (port = json_array_get(run->ports, at)) != NULL; at++) {
        (void)compose_port_address(plan->cluster, port, address);
        progress("%s: %s -> %lld/%s", run->name, address, member_number(port, "target"),
                 member_text(port, "protocol"));
    }
}

/* A step of `up` may have outlasted an interrupt; the program must not start then. */
static int start(const struct compose *compose, const struct arguments *arguments, const char *name)
{
    const int interruption = shell_interruption();
    struct shell_program call = call_begin(compose->cluster, compose->what, "once");
    call_add(&call, "%s", name);
    call_add_flag(&call, "cancel", interruption != 0);
    call_connect(&call, arguments);
    print_ports(compose->plan);
    const int code = call_run(&call);
    if (code == 0 && interruption == 0 && arguments_has(arguments, &call_detach_option)) {
        puts(name);
    }
    return interruption != 0 ? 128 + interruption : code;
}

static enum outcome close_ports(struct compose *compose)
{
    TRY(compose_open(compose, COMPOSE_LOCK));
    return compose_ports_keep(compose->cluster, compose->world);
}

static enum outcome run_command(struct compose *compose, const struct arguments *arguments)
{
    static struct one_off run;
    const char *const *services = compose_words(arguments);
    run.service = services[0];
    run.is_removed = arguments_has(arguments, &rm_option);
    run.is_named = arguments_has(arguments, &name_option);
    TRY(choose_name(arguments, &run.name));
    TRY(compose_read(compose, services));
    run.file =
        json_deep_copy(json_object_get(json_object_get(compose->project, "services"), run.service));
    TRY(apply_options(compose, arguments, run.file));
    const struct up_request request = {
        .sizes = arguments,
        .services = services,
        .one_off = &run,
        .pull = arguments_option(arguments, &pull_option),
        .build = arguments_has(arguments, &build_option) ? UP_BUILD_ALWAYS : UP_BUILD_MISSING,
        .recreate = UP_RECREATE_NONE,
        .no_deps = arguments_has(arguments, &no_deps_option),
        .removes_orphans = arguments_has(arguments, &compose_orphans_option),
    };
    runtime_wait_for_lock();
    int code = (int)compose_up(compose, request);
    if (code == OUTCOME_OK) {
        code = start(compose, arguments, run.name);
    } else if (shell_interruption() != 0) {
        code = 128 + shell_interruption();
    }
    const struct plan_service *planned = plan_find(compose->plan, run.name);
    if (planned != NULL && json_array_size(planned->ports) > 0 &&
        cluster_size(compose->cluster) > 0 && close_ports(compose) != OUTCOME_OK) {
        progress("the forwards of %s stay until the next `up` or `down`", run.name);
    }
    return (enum outcome)code;
}

const struct command compose_run = {
    .name = "compose DIR run",
    .form = "[OPTIONS] SERVICE [ARGUMENT...]",
    .summary = "run a command in a new container of a service",
    .details = "Creates the cluster and starts the service's dependencies if needed. The arguments "
               "replace its command. The exit code is the program's.",
    .options = {&rm_option,       CALL_PROCESS_OPTIONS, &name_option,       &entrypoint_option,
                &no_deps_option,  &ports_option,        &publish_option,    &volume_option,
                &build_option,    &pull_option,         &quiet_pull_option, &compose_orphans_option,
                &up_nodes_option, &up_size_option,      &up_memory_option,  &up_cpu_option,
                &up_accel_option, &refused[0],          &refused[1],        &refused[2],
                &refused[3],      &refused[4]},
    .example = "compose shop run --rm web ls /",
    .in_project = run_command,
};

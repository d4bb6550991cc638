/* `compose DIR exec`: runs a program in a running container. */
#include "cluster-sim/command/base/json_member.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/compose/cli/call.h"
#include "cluster-sim/command/compose/cli/context.h"

static const struct command_option privileged_option = {
    "--privileged", .refused = "a program has its service's capabilities; use `cap_add`"};

static enum outcome require_running(struct compose *compose, const char *name)
{
    json_t *chosen;
    TRY(compose_open(compose, COMPOSE_RUNTIME));
    TRY(compose_choose(compose, (const char *[]){name, NULL}, &chosen));
    const bool runs = member_is(json_object_get(chosen, name), "state", "running");
    json_decref(chosen);
    return runs ? OUTCOME_OK
                : outcome_fail(OUTCOME_FAILED,
                               "service \"%s\" is not running; start it, or use a container of "
                               "its own: %s compose %s run --rm %s PROGRAM",
                               name, command_name(), compose->cluster->shown, name);
}

static enum outcome enter(struct compose *compose, const struct arguments *arguments,
                          json_t *process)
{
    const char *name;
    json_t *value;
    TRY(call_read_process(arguments, process));
    TRY(require_running(compose, arguments_word(arguments, 0)));
    struct shell_program call = call_begin(compose->cluster, compose->what, "enter");
    call_add(&call, "%s", arguments_word(arguments, 0));
    call_connect(&call, arguments);
    if (!member_is(process, "user", "")) {
        call_add(&call, "user=%s", member_text(process, "user"));
    }
    if (!member_is(process, "working_dir", "")) {
        call_add(&call, "directory=%s", member_text(process, "working_dir"));
    }
    json_object_foreach (json_object_get(process, "environment"), name, value) {
        call_add(&call, "variable=%s=%s", name, json_string_value(value));
    }
    for (int at = 0; at < arguments->rest_count; at++) {
        call_add(&call, "argument=%s", arguments->rest[at]);
    }
    return (enum outcome)call_run(&call);
}

static enum outcome run_exec(struct compose *compose, const struct arguments *arguments)
{
    if (arguments->rest_count == 0) {
        return outcome_fail(OUTCOME_USAGE, "a program is missing, as in: %s compose %s exec %s sh",
                            command_name(), compose->directory, arguments_word(arguments, 0));
    }
    json_t *process = json_pack("{s{}}", "environment");
    const enum outcome outcome = enter(compose, arguments, process);
    json_decref(process);
    return outcome;
}

const struct command compose_exec = {
    .name = "compose DIR exec",
    .form = "[OPTIONS] SERVICE [ARGUMENT...]",
    .summary = "run a program in a service's container",
    .details = "The first ARGUMENT is the program. The exit code is the program's.",
    .options = {CALL_PROCESS_OPTIONS, &call_index_option, &privileged_option},
    .example = "compose shop exec web ls /",
    .in_project = run_exec,
};

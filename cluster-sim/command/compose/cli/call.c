#include "cluster-sim/command/compose/cli/call.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "include/check.h"
#include "include/world/container_store.h"

const struct command_option call_detach_option = {"--detach", .letter = 'd',
                                                  .help = "run it in the background"};
const struct command_option call_env_option = {"--env",
                                               "NAME=VALUE",
                                               .letter = 'e',
                                               .list = OPTION_REPEATED,
                                               .help = "set a variable; NAME alone passes yours",
                                               .fallback = "the service's"};
const struct command_option call_user_option = {"--user", "USER", .letter = 'u',
                                                .help = "a name or number, also as USER:GROUP",
                                                .fallback = "the service's"};
const struct command_option call_workdir_option = {"--workdir", "PATH", .letter = 'w',
                                                   .help = "the working directory",
                                                   .fallback = "the service's"};
const struct command_option call_no_tty_option = {"--no-tty", .letter = 'T',
                                                  .help = "use pipes, even on a terminal"};
const struct command_option call_old_no_tty_option = {"--no-TTY", .help = "the same"};
const struct command_option call_tty_option = {
    "--tty", .letter = 't', .help = "use a terminal if input and output are one, as by default"};
const struct command_option call_interactive_option = {
    "--interactive", .letter = 'i', .help = "pass standard input, as by default; =false does not"};
const struct command_option call_index_option = {
    "--index", "0|1", .help = "a service has only one container", .fallback = "1"};

struct shell_program call_begin(const struct cluster *cluster, const char *what, const char *verb)
{
    struct shell_program call = {.cluster = cluster, .what = what};
    call_add(&call, CONTAINER_RUNTIME);
    call_add(&call, "%s", verb);
    return call;
}

void call_add(struct shell_program *call, const char *format, ...)
{
    va_list values;
    char **words = reallocarray(call->words, (size_t)call->count + 1, sizeof *words);
    CHECK(words != NULL);
    va_start(values, format);
    const int bytes = vasprintf(&words[call->count++], format, values);
    va_end(values);
    CHECK(bytes >= 0);
    call->words = words;
}

void call_add_flag(struct shell_program *call, const char *key, bool is_set)
{
    if (is_set) {
        call_add(call, "%s=", key);
    }
}

int call_run(struct shell_program *call)
{
    (void)fflush(stdout);
    const int code = shell_run(call);
    while (call->count > 0) {
        free(call->words[--call->count]);
    }
    free(call->words);
    call->words = NULL;
    return code;
}

void call_connect(struct shell_program *call, const struct arguments *arguments)
{
    const bool detaches = arguments_has(arguments, &call_detach_option);
    call_add_flag(call, "detach", detaches);
    call->decides_on_sigterm = true;
    call->no_input = detaches || arguments_negated(arguments, &call_interactive_option);
    call->no_terminal = call->no_input || arguments_has(arguments, &call_no_tty_option) ||
                        arguments_has(arguments, &call_old_no_tty_option) ||
                        arguments_negated(arguments, &call_tty_option);
}

enum outcome call_read_process(const struct arguments *arguments, json_t *service)
{
    const char *text = arguments_option(arguments, &call_workdir_option);
    if (text != NULL && *text != '/') {
        return outcome_fail(OUTCOME_USAGE, "--workdir takes an absolute path, not `%s`", text);
    }
    if (text != NULL) {
        json_object_set_new(service, "working_dir", json_string_nocheck(text));
    }
    text = arguments_option(arguments, &call_user_option);
    if (text != NULL && *text != 0) {
        json_object_set_new(service, "user", json_string_nocheck(text));
    }
    for (unsigned at = 0; (text = arguments_repeated(arguments, &call_env_option, at)) != NULL;
         at++) {
        const size_t bytes = strcspn(text, "=");
        const char *value = text[bytes] == '=' ? text + bytes + 1 : getenv(text);
        if (bytes == 0) {
            return outcome_fail(OUTCOME_USAGE, "--env takes NAME=VALUE or NAME, not `%s`", text);
        }
        if (value != NULL) {
            json_object_setn_new_nocheck(json_object_get(service, "environment"), text, bytes,
                                         json_string_nocheck(value));
        }
    }
    return OUTCOME_OK;
}

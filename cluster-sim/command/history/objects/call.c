/* `call`, `object list` and `object show`. The world's own command does the work. */
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/history/objects/world_command.h"
#include "include/check.h"
#include "objects/programs/libeidolon/limits.h"

#define HELP_OBJECT "OBJECT is a path in the world, a token, or the JSON of a reference."

static const struct command_option params_option = {
    "--params", "JSON|-",
    .help = "all parameters, by name as an object or by position as an array; - reads them from "
            "standard input",
    .fallback = "the VALUEs"};
static const struct command_option timeout_option = {
    "--timeout", "S",
    .help = "seconds to wait at most; then the exit code is 5, and the method may still run",
    .fallback = "no limit"};

/* Repeats the command line in the world, without DIR. */
static enum outcome run_in_world(struct cluster *cluster, const struct arguments *arguments)
{
    const struct command *command = arguments->command;
    const char **words =
        calloc((size_t)arguments->word_count + 2 * ARGUMENT_OPTIONS_MAX + 3, sizeof *words);
    CHECK(words != NULL);
    const char **next = words, *space = strchr(command->name, ' ');
    if (space != NULL) {
        *next++ = "object";
    }
    *next++ = space == NULL ? command->name : space + 1;
    for (const struct command_option *const *option = command->options; *option != NULL; option++) {
        if (arguments_has(arguments, *option)) {
            *next++ = (*option)->name;
            *next++ = arguments_option(arguments, *option);
        }
    }
    if (arguments->word_count > 1) {
        *next++ = "--";
    }
    for (int at = 1; at < arguments->word_count; at++) {
        *next++ = arguments_word(arguments, at);
    }
    const enum outcome outcome = world_command_run(cluster, command->name, words, NULL);
    free(words);
    return outcome;
}

/* The world has the same check, but a file need not be sent for it. */
static enum outcome run_call(struct cluster *cluster, const struct arguments *arguments)
{
    const char *params = arguments_option(arguments, &params_option);
    struct stat facts;
    if (params != NULL && strcmp(params, "-") == 0 && fstat(STDIN_FILENO, &facts) == 0 &&
        S_ISREG(facts.st_mode) &&
        facts.st_size - lseek(STDIN_FILENO, 0, SEEK_CUR) >= (off_t)MESSAGE_BYTES_MAX) {
        return outcome_fail(OUTCOME_USAGE, "standard input must be JSON of less than %zu MiB",
                            MESSAGE_BYTES_MAX >> 20);
    }
    return run_in_world(cluster, arguments);
}

const struct command cmd_call = {
    .name = "call",
    .form = "DIR OBJECT METHOD [VALUE...] [OPTIONS]",
    .summary = "call a method of an object, and print its result as JSON",
    .details = HELP_OBJECT " A VALUE is JSON if it parses, and otherwise a string. An exception "
                           "prints its type and message, and the exit code is 1. The same command, "
                           "without DIR, exists inside the world.",
    .options = {&params_option, &timeout_option},
    .example = "call demo /acct deposit 5",
    .deadline = &timeout_option,
    .needs = NEEDS_LINUX,
    .with = run_call,
};

const struct command cmd_object_list = {
    .name = "object list",
    .form = "DIR [PATH] [OPTIONS]",
    .summary = "list objects and their classes",
    .details = "PATH is a directory in the world; the default is /.",
    .options = {&output_option},
    .example = "object list demo /accounts",
    .needs = NEEDS_LINUX,
    .with = run_in_world,
};

const struct command cmd_object_show = {
    .name = "object show",
    .form = "DIR OBJECT [OPTIONS]",
    .summary = "show the class, methods and values of an object",
    .details = HELP_OBJECT,
    .options = {&output_option},
    .example = "object show demo /acct",
    .needs = NEEDS_LINUX,
    .with = run_in_world,
};

#include "cluster-sim/command/compose/source.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/compose/file/limits.h"
#include "include/check.h"

const struct command_option source_file_option = {
    "--file",
    "FILE",
    .letter = 'f',
    .list = OPTION_REPEATED,
    .help = "a Compose file, or - for standard input; later ones override earlier ones",
    .fallback = "COMPOSE_FILE, or compose.yaml"};
const struct command_option source_env_file_option = {
    "--env-file", "FILE", .list = OPTION_REPEATED,
    .help = "variables for the Compose file; repeatable", .fallback = ".env beside it"};
const struct command_option source_profile_option = {
    "--profile", "LIST", .list = OPTION_REPEATED,
    .help = "also enable the services of these profiles, as in a,b; repeatable",
    .fallback = "COMPOSE_PROFILES"};

static enum outcome check_name(const char *name)
{
    return name == NULL || *name != 0
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_USAGE,
                              "the name of a file is empty; name one, or leave it out");
}

static enum outcome read_input(struct project_source *source)
{
    static char text[PROJECT_FILE_BYTES_MAX + 2];
    const size_t bytes = fread(text, 1, sizeof text - 1, stdin);
    if (ferror(stdin) || bytes > PROJECT_FILE_BYTES_MAX || strlen(text) != bytes) {
        return outcome_fail(
            OUTCOME_FAILED,
            "standard input is not UTF-8 text of at most %d MiB; name a file with -f",
            PROJECT_FILE_BYTES_MAX >> 20);
    }
    source->input = text;
    return OUTCOME_OK;
}

static const char *join_profiles(const struct arguments *arguments)
{
    static char *text;
    size_t bytes;
    const char *name;
    FILE *list = open_memstream(&text, &bytes);
    CHECK(list != NULL);
    for (unsigned at = 0;
         (name = arguments_repeated(arguments, &source_profile_option, at)) != NULL; at++) {
        fprintf(list, "%s%s", at == 0 ? "" : ",", name);
    }
    (void)fclose(list);
    return text;
}

enum outcome source_take(struct project_source *source, const struct arguments *arguments)
{
    static const char *files[ARGUMENT_VARIABLES_MAX + 1], *env_files[ARGUMENT_VARIABLES_MAX + 1];
    TRY(check_name(source->path));
    if (source->path != NULL && arguments_has(arguments, &source_file_option)) {
        return outcome_fail(OUTCOME_USAGE, "`%s` is one argument too many; name each file with -f",
                            source->path);
    }
    for (unsigned at = 0; at < arguments->repeat_count; at++) {
        files[at] = arguments_repeated(arguments, &source_file_option, at);
        env_files[at] = arguments_repeated(arguments, &source_env_file_option, at);
        TRY(check_name(files[at]));
        TRY(check_name(env_files[at]));
        if (files[at] != NULL && strcmp(files[at], "-") == 0 && source->input == NULL) {
            TRY(read_input(source));
        }
    }
    source->files = files;
    source->env_files = env_files;
    source->profiles =
        arguments_has(arguments, &source_profile_option) ? join_profiles(arguments) : NULL;
    source->environment = environ;
    return OUTCOME_OK;
}

#include "cluster-sim/command/compose/cli/table.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/nearest.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/compose/cli/context.h"
#include "cluster-sim/command/compose/source.h"
#include "cluster-sim/command/state/files.h"

extern const struct command cmd_compose, compose_logs, compose_exec, compose_run;
extern const struct command compose_up_command;
extern const struct command compose_down, compose_ps, compose_start, compose_stop, compose_restart,
    compose_kill, compose_create, compose_rm, compose_pull, compose_config, compose_port,
    compose_version;
extern const struct command compose_build, compose_cp, compose_volumes, compose_volume;

static const struct command *const subcommands[] = {
    &compose_up_command, &compose_down,    &compose_ps,
    &compose_logs,       &compose_exec,    &compose_run,
    &compose_start,      &compose_stop,    &compose_restart,
    &compose_kill,       &compose_create,  &compose_rm,
    &compose_pull,       &compose_config,  &compose_port,
    &compose_build,      &compose_cp,      &compose_volumes,
    &compose_volume,     &compose_version, NULL,
};

/* Docker's other subcommands. */
static const struct {
    const char *name, *advice;
} missing[] = {
    {"attach", "use `logs -f` or `exec`"},
    {"commit", "use a Dockerfile and `build`"},
    {"events", "use `eidolon events DIR`"},
    {"export", "use `cp`"},
    {"images", "use `ps` or `config --images`"},
    {"ls", "a cluster runs one project; use `eidolon list`"},
    {"pause", "use `stop`, or pause the whole world with `eidolon stop DIR`"},
    {"publish", "use Docker Compose for that"},
    {"push", "use skopeo, buildah or docker for that"},
    {"scale", "a service has one container; define several services"},
    {"stats", "use `eidolon shell DIR -- top`"},
    {"top", "use `eidolon shell DIR -- ps`"},
    {"unpause", "use `start`"},
    {"wait", "use `up --exit-code-from SERVICE`"},
    {"watch", "run `up -d` after a change"},
};

static const struct command_option name_option = {
    "--project-name", "NAME", .letter = 'p', .help = "the project's name",
    .fallback = "`name` in the file, or its directory's"};
static const struct command_option directory_option = {"--project-directory", "PATH",
                                                       .help = "where relative paths start",
                                                       .fallback = "the first file's directory"};
static const struct command_option progress_option = {
    "--progress", "auto|plain", .help = "progress is always plain text", .fallback = "auto"};
static const struct command_option ansi_option = {
    "--ansi", "never|always|auto", .help = "when logs have colors", .fallback = "auto"};
static const struct command_option dry_run_option = {"--dry-run",
                                                     .refused = "check the file with `config`"};

const struct command *compose_find(const char *name)
{
    return arguments_subcommand(&cmd_compose, name);
}

void compose_hint(const struct arguments *arguments)
{
    char path[PATH_MAX];
    const char *directory = arguments_word(arguments, 0), *name = arguments->command->name;
    if (directory == NULL || compose_find(name) == NULL) {
        return;
    }
    (void)snprintf(path, sizeof path, "%s/" COMPOSE_LOCK_FILE, directory);
    if (access(path, F_OK) == 0) {
        progress("for Docker Compose's command, use: %s compose %s %s ...", command_name(),
                 directory, name);
    }
}

enum outcome compose_refuse(const char *directory, const char *name)
{
    for (size_t at = 0; at < sizeof missing / sizeof *missing; at++) {
        if (strcmp(missing[at].name, name) == 0) {
            return outcome_fail(OUTCOME_USAGE, "`compose %s` is not supported: %s", name,
                                missing[at].advice);
        }
    }
    struct nearest nearest = {0};
    for (const struct command *const *at = subcommands; *at != NULL; at++) {
        const char *known = strrchr((*at)->name, ' ') + 1;
        nearest_offer(&nearest, name, known, known);
    }
    if (nearest.count > 0 && compose_find(directory) == NULL) {
        return outcome_fail(OUTCOME_USAGE, "`compose` has no subcommand `%s`; did you mean %s?",
                            name, nearest.text);
    }
    return outcome_fail(
        OUTCOME_USAGE, "`compose` has no subcommand `%s`%s; see: %s help compose", name,
        compose_find(directory) != NULL ? " (DIR is missing: the cluster's directory comes first)"
                                        : "",
        command_name());
}

static enum outcome check_name(const char *name)
{
    if (name == NULL || (strchr("_-", *name) == NULL &&
                         name[strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789_-")] == 0)) {
        return OUTCOME_OK;
    }
    return outcome_fail(OUTCOME_USAGE,
                        "invalid project name `%s`: use lower case letters, digits, _ and -, and "
                        "begin with a letter or digit",
                        name);
}

enum outcome compose_dispatch(const struct arguments *arguments,
                              void (*print_help)(const struct command *command))
{
    static struct cluster cluster;
    static struct plan plan = {.cluster = &cluster};
    static char what[32];
    static struct compose compose = {.what = what, .cluster = &cluster, .plan = &plan};
    struct arguments inner;
    compose.directory = arguments_word(arguments, 0);
    compose.command = compose_find(arguments_word(arguments, 1));
    if (compose.command == NULL) {
        return compose_refuse(compose.directory, arguments_word(arguments, 1));
    }
    TRY(arguments_take(&inner, compose.command, arguments->rest_count, arguments->rest));
    if (inner.help) {
        print_help(compose.command);
        return OUTCOME_OK;
    }
    if (inner.quiet) {
        progress_hold();
    }
    (void)snprintf(what, sizeof what, "compose %s", arguments_word(arguments, 1));
    compose.ansi = arguments_option(arguments, &ansi_option);
    compose.source.name = arguments_option(arguments, &name_option);
    compose.source.directory = arguments_option(arguments, &directory_option);
    TRY(check_name(compose.source.name));
    TRY(source_take(&compose.source, arguments));
    return compose.command->in_project(&compose, &inner);
}

const struct command cmd_compose = {
    .name = "compose",
    .form = "DIR [OPTIONS] SUBCOMMAND [ARGUMENT...]",
    .summary = "run a command of Docker Compose on the cluster",
    .details = "Type `eidolon compose DIR` where a project's instructions say `docker compose`. "
               "`eidolon help compose SUBCOMMAND` lists a subcommand's options.",
    .options = {&source_file_option, &name_option, &source_profile_option, &source_env_file_option,
                &directory_option, &progress_option, &ansi_option, &dry_run_option},
    .example = "compose shop restart web",
    .subcommands = subcommands,
};

#include "cluster-sim/command/compose/cli/logs.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/compose/cli/call.h"
#include "cluster-sim/command/compose/cli/context.h"
#include "cluster-sim/command/compose/cli/log_time.h"
#include "include/world/container_store.h"

static const struct command_option follow_option = {
    "--follow", .letter = 'f', .help = "keep printing, until none of the containers runs"};
static const struct command_option tail_option = {"--tail", "N|all", .letter = 'n',
                                                  .help = "begin with the last N lines of each",
                                                  .fallback = "all"};
static const struct command_option timestamps_option = {"--timestamps", .letter = 't',
                                                        .help = "print each line's time"};
static const struct command_option since_option = {
    "--since", "TIME", .help = "no earlier lines; as in 42m or 2026-01-31T12:00:00Z",
    .fallback = "the start"};
static const struct command_option until_option = {"--until", "TIME", .help = "no later lines",
                                                   .fallback = "the end"};
static const struct command_option no_prefix_option = {
    "--no-log-prefix", .help = "do not print the containers' names"};
static const struct command_option no_color_option = {"--no-color",
                                                      .help = "do not color them on a terminal"};

enum outcome compose_logs_print(const struct cluster *cluster, const struct logs_request *request)
{
    struct shell_program call = call_begin(cluster, "compose logs", "logs");
    call.is_viewer = true;
    for (int at = 0; at < request->count; at++) {
        call_add(&call, "service=%s", request->services[at]);
    }
    if (request->tail != NULL) {
        call_add(&call, "tail=%s", request->tail);
    }
    call_add(&call, "since_ms=%" PRId64, request->since_ms);
    call_add(&call, "until_ms=%" PRId64, request->until_ms);
    call_add_flag(&call, "follow", request->follows);
    call_add_flag(&call, "attached", request->is_attached);
    call_add_flag(&call, "times", request->timestamps);
    call_add_flag(&call, "prefix", !request->no_prefix);
    const bool has_color = request->ansi == NULL || strcmp(request->ansi, "auto") == 0
                               ? getenv("NO_COLOR") == NULL && isatty(STDOUT_FILENO)
                               : strcmp(request->ansi, "always") == 0;
    call_add_flag(&call, "color", has_color && !request->no_color);
    const int code = call_run(&call);
    if (code == 0 || code == CONTAINER_FAILED || code == SHELL_FAILED || code == 128 + SIGPIPE) {
        return code == 0 ? OUTCOME_OK : OUTCOME_FAILED;
    }
    return outcome_fail(OUTCOME_FAILED,
                        "the logs' reader in the world ended with code %d, as at a reboot; "
                        "continue with: %s compose %s logs -f",
                        code, command_name(), cluster->shown);
}

static enum outcome read_time(const struct arguments *arguments,
                              const struct command_option *option, int64_t *ms)
{
    struct timespec now;
    const char *text = arguments_option(arguments, option);
    (void)clock_gettime(CLOCK_REALTIME, &now);
    return text == NULL || log_time_parse(text, now.tv_sec * 1000 + now.tv_nsec / 1000000, ms)
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_USAGE,
                              "%s takes an age or a time, as in 1h30m or 2026-01-31T12:00:00Z, "
                              "not `%s`",
                              option->name, text);
}

static enum outcome read_tail(const struct arguments *arguments, const char **tail)
{
    uint64_t lines;
    const char *text = arguments_option(arguments, &tail_option);
    *tail = text == NULL || strcmp(text, "all") == 0 || strcmp(text, "-1") == 0 ? NULL : text;
    return *tail == NULL || parse_number(text, 0, INT64_MAX, &lines)
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_USAGE, "--tail takes a number or `all`, not `%s`", text);
}

static enum outcome run_logs(struct compose *compose, const struct arguments *arguments)
{
    json_t *chosen;
    struct logs_request request = {.services = arguments->words,
                                   .count = arguments->word_count,
                                   .follows = arguments_has(arguments, &follow_option),
                                   .ansi = compose->ansi,
                                   .timestamps = arguments_has(arguments, &timestamps_option),
                                   .no_prefix = arguments_has(arguments, &no_prefix_option),
                                   .no_color = arguments_has(arguments, &no_color_option)};
    TRY(read_tail(arguments, &request.tail));
    TRY(read_time(arguments, &since_option, &request.since_ms));
    TRY(read_time(arguments, &until_option, &request.until_ms));
    TRY(compose_open(compose, COMPOSE_RUNTIME));
    TRY(compose_choose(compose, compose_words(arguments), &chosen));
    const size_t count = json_object_size(chosen);
    json_decref(chosen);
    if (count == 0) {
        progress("there is no container, and so no log; earlier output: %s log %s --service NAME",
                 command_name(), compose->cluster->shown);
        return OUTCOME_OK;
    }
    return compose_logs_print(compose->cluster, &request);
}

const struct command compose_logs = {
    .name = "compose DIR logs",
    .form = "[OPTIONS] [SERVICE...]",
    .summary = "print the output of containers",
    .options = {&follow_option, &tail_option, &timestamps_option, &since_option, &until_option,
                &no_prefix_option, &no_color_option, &call_index_option},
    .example = "compose shop logs --tail 20 web",
    .in_project = run_logs,
};

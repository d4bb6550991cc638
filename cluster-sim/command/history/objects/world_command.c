#include "cluster-sim/command/history/objects/world_command.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/plain.h"
#include "cluster-sim/command/client/capture.h"
#include "cluster-sim/command/client/shell.h"
#include "include/check.h"
#include "include/world/object_command.h"

enum { OUTPUT_BYTES_MAX = 256 << 20, ERRORS_BYTES_MAX = 1 << 20, NO_SUCH_PROGRAM = 127 };

/* Frees `text`. */
static void print_sanitized(FILE *stream, char *text)
{
    if (text[0] != '\0') {
        plain_print(stream, "", text, strlen(text));
    }
    free(text);
}

static enum outcome report(const struct cluster *cluster, const char *what, int code, char *errors)
{
    if (code == NO_SUCH_PROGRAM) {
        free(errors);
        return outcome_fail(
            OUTCOME_FAILED,
            "`%s` needs this release's Python, which the world of %s lacks; run `%s upgrade %s`, "
            "then `%s object upgrade %s`",
            what, cluster->shown, command_name(), cluster->shown, command_name(), cluster->shown);
    }
    print_sanitized(stderr, errors);
    if (code == OUTCOME_OK || code == OUTCOME_FAILED || code == OUTCOME_USAGE ||
        code == OUTCOME_TIMED_OUT) {
        return (enum outcome)code;
    }
    return code == SHELL_FAILED
               ? OUTCOME_FAILED
               : outcome_fail(OUTCOME_FAILED,
                              "`%s` ended with status %d in the world; it may have taken effect",
                              what, code);
}

enum outcome world_command_run(const struct cluster *cluster, const char *what,
                               const char *const *words, char **output)
{
    if (output != NULL) {
        *output = NULL;
    }
    size_t count = 0;
    while (words[count] != NULL) {
        count++;
    }
    char **all = calloc(count + 1, sizeof *all);
    CHECK(all != NULL);
    all[0] = (char *)OBJECT_COMMAND;
    memcpy(all + 1, words, count * sizeof *all);
    const bool captures = output != NULL || isatty(STDOUT_FILENO);
    const struct shell_program program = {
        .cluster = cluster,
        .what = what,
        .directory = "/",
        .words = all,
        .count = (int)count + 1,
        .output = captures ? open_capture(OUTPUT_BYTES_MAX) : STDOUT_FILENO,
        .errors = open_capture(ERRORS_BYTES_MAX),
    };
    const int code = shell_run(&program);
    free(all);
    if (output != NULL) {
        *output = close_capture(program.output);
    } else if (captures) {
        print_sanitized(stdout, close_capture(program.output));
    }
    return report(cluster, what, code, close_capture(program.errors));
}

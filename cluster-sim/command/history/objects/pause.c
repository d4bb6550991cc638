#include "cluster-sim/command/history/objects/pause.h"

#include <ctype.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/client/exec.h"
#include "cluster-sim/command/history/objects/script.h"
#include "cluster-sim/command/nodes/restore_point_request.h"

enum {
    ANSWER_S = 60, /* the wait of pause.py, a failover, and the start of an unused Python */
    LINE_BYTES = 600,
};

/* Call a function of pause.py, in a session that ends with it. `line` gets its last line. */
static enum outcome ask(const struct pause *pause, const char *function, const char *more,
                        char line[LINE_BYTES])
{
    static char source[COMMAND_SOURCE_BYTES_MAX];
    char session[COMMAND_SESSION_NAME_BYTES_MAX + 1], *answer = NULL, *rest = NULL;
    size_t bytes = 0;
    (void)snprintf(source, sizeof source, "%s\n%s(%llu%s)", script_pause, function, pause->token,
                   more);
    struct exec_request request = {.cluster = pause->cluster,
                                   .what = pause->what,
                                   .target = "/run/eidolon-pause",
                                   .greeting = "run 1",
                                   .source = source,
                                   .bytes = strlen(source),
                                   .timeout_s = ANSWER_S,
                                   .session = session};
    struct sigaction before; /* exec_ask would go on catching Ctrl-C */
    sigaction(SIGINT, NULL, &before);
    const enum outcome outcome = exec_ask(&request, &answer, &bytes);
    sigaction(SIGINT, &before, NULL);
    text_copy(line, LINE_BYTES, "no answer");
    for (const char *one = answer == NULL ? NULL : strtok_r(answer, "\r\n", &rest); one != NULL;
         one = strtok_r(NULL, "\r\n", &rest)) {
        text_copy(line, LINE_BYTES, one);
    }
    for (char *at = line; *at != 0; at++) {
        *at = iscntrl((unsigned char)*at) ? '?' : *at;
    }
    free(answer);
    return outcome;
}

enum outcome pause_begin(struct pause *pause)
{
    char line[LINE_BYTES];
    pause->token = nodes_generate_token();
    const bool has_answered =
        ask(pause, "hold", pause->is_forced ? ", True" : ", False", line) == OUTCOME_OK;
    if (has_answered && strcmp(line, "held") == 0) {
        return OUTCOME_OK;
    }
    const bool is_busy = has_answered && strncmp(line, "busy ", strlen("busy ")) == 0;
    const char *cause = is_busy ? "this has not returned" : "the world's Python cannot be paused";
    const char *detail = is_busy ? line + strlen("busy ") : line;
    pause->token = is_busy && pause->is_forced ? pause->token : 0;
    if (strcmp(line, "KeyboardInterrupt") == 0) {
        return outcome_fail(OUTCOME_FAILED, "interrupted; the objects are unchanged");
    }
    if (pause->is_forced) {
        progress("warning: changes of objects may be half done, as %s: %s", cause, detail);
        return OUTCOME_OK;
    }
    return outcome_fail(OUTCOME_FAILED,
                        "%s refused, as %s: %s; the objects are unchanged. Try again later, end a "
                        "call with eidolon.interrupt(object), or add --force, which may take a "
                        "change half done",
                        pause->what, cause, detail);
}

void pause_end(struct pause *pause)
{
    char line[LINE_BYTES];
    if (pause->token != 0 && ask(pause, "release", "", line) != OUTCOME_OK) {
        progress("calls to Python's objects may wait for up to 30 s");
    }
    pause->token = 0;
}

enum outcome pause_try(struct pause *pause)
{
    TRY(pause->is_forced ? OUTCOME_OK : pause_begin(pause));
    pause_end(pause);
    return OUTCOME_OK;
}

#include "cluster-sim/command/client/run_undo.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/client/exec.h"
#include "cluster-sim/command/nodes/restore_point_request.h"

/* An earlier Python has no applications. If the question raises, so will the program. */
static enum outcome ask_is_due(const struct cluster *cluster, const char *literal, bool *is_due)
{
    char source[8 * PATH_MAX], session[COMMAND_SESSION_NAME_BYTES_MAX + 1], *answer = NULL;
    size_t bytes = 0;
    (void)snprintf(source, sizeof source,
                   "hasattr(s := __import__('_sessions'), 'modules') and "
                   "s.imports.own_part('applications').is_due(%s)",
                   literal);
    struct exec_request request = {.cluster = cluster,
                                   .what = "run",
                                   .target = "/run/deploy",
                                   .greeting = "run 1",
                                   .source = source,
                                   .bytes = strlen(source),
                                   .session = session};
    const enum outcome outcome = exec_ask(&request, &answer, &bytes);
    const bool has_answered = request.unknown || bytes > 0;
    *is_due = outcome == OUTCOME_OK && bytes > 0 && strncmp(answer, "True", strlen("True")) == 0;
    free(answer);
    return has_answered ? OUTCOME_OK : outcome;
}

static enum outcome keep(const struct cluster *cluster, const char *verb, unsigned *number)
{
    static struct background_call call;
    return nodes_keep_undo(cluster, &call, number) == STATUS_OK
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_FAILED,
                              "run failed: nothing is %s without a restore point, and the cluster "
                              "keeps none: %s; look at: %s history %s",
                              verb, nodes_reason(&call), command_name(), cluster->shown);
}

enum outcome run_undo_prepare(const struct cluster *cluster, const char *literal, bool *is_kept)
{
    unsigned number;
    bool is_due;
    const enum outcome outcome = ask_is_due(cluster, literal, &is_due);
    if (outcome != OUTCOME_OK || !is_due) {
        return outcome;
    }
    TRY(keep(cluster, "deployed", &number));
    progress("to undo this deployment, and all that is written after it: %s rewind %s %u",
             command_name(), cluster->shown, number);
    *is_kept = true;
    return OUTCOME_OK;
}

enum outcome run_undo_keep_source(const struct cluster *cluster)
{
    unsigned number;
    TRY(keep(cluster, "replaced", &number));
    progress("warning: to get a replaced file back: %s get %s PATH --at %u", command_name(),
             cluster->shown, number);
    return OUTCOME_OK;
}

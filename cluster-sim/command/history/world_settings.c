#include "cluster-sim/command/history/world_settings.h"

#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/client/remote.h"
#include "cluster-sim/command/client/system.h"
#include "cluster-sim/command/history/nodes.h"
#include "cluster-sim/command/nodes/status/status.h"

enum outcome world_settings_ask(const struct cluster *cluster, const char *what,
                                const char *request)
{
    char line[REMOTE_LINE_BYTES_MAX], refusal[SYSTEM_SENTENCE_BYTES] = "";
    TRY(system_request(cluster, what, request, line, refusal));
    if (strchr(refusal, ';') != NULL) { /* it says what to do */
        return outcome_fail(OUTCOME_FAILED, "%s failed: %s", what, refusal);
    }
    if (refusal[0] != 0) {
        return outcome_fail(OUTCOME_FAILED, "%s failed: %s; try: %s upgrade %s", what, refusal,
                            command_name(), cluster->shown);
    }
    return OUTCOME_OK;
}

static enum outcome command_world_isolation(struct cluster *cluster,
                                            const struct arguments *arguments)
{
    const bool on = strcmp(arguments_word(arguments, 1), "on") == 0;
    TRY(world_settings_ask(cluster, "world isolation",
                           on ? "set isolation-on\n" : "set isolation-off\n"));
    printf(on ? "process isolation is on\n"
              : "process isolation is off: every program can read and change all memory of "
                "the world\n");
    return OUTCOME_OK;
}

/* It can be abandoned only when its restore point is gone. */
static enum outcome refuse_during_upgrade(const struct cluster *cluster)
{
    static struct cluster_status status;
    static struct past past;
    TRY(status_await_world(cluster, &status, "world acknowledge", 0));
    const struct world_health *health = &status.nodes[status.host].health;
    if (!health->objects_upgrading) {
        return OUTCOME_OK;
    }
    TRY(nodes_list(cluster, "world acknowledge", &past));
    for (unsigned at = 0; at < past.count; at++) {
        if (past.points[at].number == health->objects_point) {
            return outcome_fail(OUTCOME_FAILED,
                                "world acknowledge refused: Python's objects are being moved; to "
                                "finish that: %s object upgrade %s",
                                command_name(), cluster->shown);
        }
    }
    return OUTCOME_OK;
}

static enum outcome command_world_acknowledge(struct cluster *cluster,
                                              const struct arguments *arguments)
{
    (void)arguments;
    TRY(refuse_during_upgrade(cluster));
    TRY(world_settings_ask(cluster, "world acknowledge", "set acknowledged\n"));
    printf("the world no longer counts as damaged\n");
    return OUTCOME_OK;
}

enum outcome command_world_note_restored(const struct cluster *cluster, uint64_t number)
{
    static struct cluster_status status;
    char request[64];
    enum outcome outcome = status_await_world(cluster, &status, "object restore", 0);
    if (outcome != OUTCOME_OK || status.nodes[status.host].health.objects_lost_ms == 0) {
        return outcome;
    }
    (void)snprintf(request, sizeof request, "set restored-%llu\n", (unsigned long long)number);
    return world_settings_ask(cluster, "object restore", request);
}

const struct command cmd_world_isolation = {
    .name = "world isolation",
    .form = "DIR on|off",
    .summary = "switch the isolation of processes on or off",
    .details = "Isolation is on by default. Without it system calls are a little faster, but every "
               "program can read and change all memory of the world. It takes effect at once.",
    .example = "world isolation demo off",
    .needs = NEEDS_CODE,
    .with = command_world_isolation,
};

const struct command cmd_world_acknowledge = {
    .name = "world acknowledge",
    .form = "DIR",
    .summary = "continue with a world that `status` reports as damaged",
    .details = "A world counts as damaged after a system call was abandoned half done, or its "
               "Python has ended and the objects are not restored. This repairs nothing: it only "
               "lets `status` report `ok` again.",
    .example = "world acknowledge demo",
    .needs = NEEDS_CODE,
    .with = command_world_acknowledge,
};

#include "cluster-sim/command/verbs/compose/undo.h"

#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/verbs/compose/limits.h"
#include "cluster-sim/command/verbs/history/nodes.h"

#define PREFIX "compose-"

static struct past past;
static struct background_call call;

/* 0: it is not one of ours. */
static uint64_t serial_of(const struct past_moment *moment)
{
    uint64_t serial;
    return moment->kind == MOMENT_NAMED && strncmp(moment->name, PREFIX, strlen(PREFIX)) == 0 &&
                   parse_number(moment->name + strlen(PREFIX), 1, UINT32_MAX, &serial)
               ? serial
               : 0;
}

static enum status make_room(const struct cluster *cluster, const char *working)
{
    char line[MANAGEMENT_LINE_BYTES_MAX];
    enum status status = STATUS_OK;
    unsigned kept = 1; /* the new one */
    for (unsigned at = past.count; status == STATUS_OK && at-- > 0;) {
        const struct past_moment *moment = &past.moments[at];
        if (serial_of(moment) != 0 && ++kept > COMPOSE_RESTORE_POINTS &&
            strcmp(moment->name, working) != 0) {
            (void)snprintf(line, sizeof line, "moments drop %llu",
                           (unsigned long long)moment->number);
            status = nodes_change(cluster, line, &call);
        }
    }
    return status;
}

enum outcome undo_prepare(const struct cluster *cluster, const char *what, bool changes,
                          const char *working, struct undo *undo)
{
    char line[MANAGEMENT_LINE_BYTES_MAX];
    uint64_t last = 0;
    *undo = (struct undo){.name = ""};
    const enum outcome outcome =
        changes || *working != 0 ? nodes_list(cluster, what, &past) : OUTCOME_OK;
    for (unsigned at = 0; at < past.count; at++) {
        const uint64_t serial = serial_of(&past.moments[at]);
        last = serial > last ? serial : last;
        if (serial != 0 && strcmp(past.moments[at].name, working) == 0) {
            text_copy(undo->working, sizeof undo->working, working);
        }
    }
    if (outcome != OUTCOME_OK || !changes) {
        return outcome;
    }
    (void)snprintf(undo->name, sizeof undo->name, PREFIX "%llu", (unsigned long long)last + 1);
    (void)snprintf(line, sizeof line, "moments keep %llu %s", nodes_draw_token(), undo->name);
    enum status status = make_room(cluster, working);
    status = status == STATUS_OK ? nodes_change(cluster, line, &call) : status;
    if (status != STATUS_OK) {
        progress("no service is changed without a restore point");
        return nodes_fail(cluster, what, status, &call);
    }
    progress("kept the restore point %s", undo->name);
    return OUTCOME_OK;
}

void undo_advise(const struct cluster *cluster, const struct undo *undo)
{
    if (*undo->name != 0) {
        progress("to undo this, with all that was written since: %s rewind %s %s", command_name(),
                 cluster->shown, undo->name);
    }
    if (*undo->working != 0) {
        progress("to undo all updates since the last that succeeded: %s rewind %s %s",
                 command_name(), cluster->shown, undo->working);
    }
}

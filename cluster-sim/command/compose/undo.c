#include "cluster-sim/command/compose/undo.h"

#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/timestamp.h"
#include "cluster-sim/command/history/nodes.h"

/* With the cluster's id: a restored world must not take the new cluster's numbers for its own. */
static const char *mark_of(const struct cluster *cluster, unsigned number,
                           char mark[UNDO_MARK_BYTES])
{
    char id[2 * CLUSTER_ID_BYTES + 1];
    format_hex(cluster->id, CLUSTER_ID_BYTES, id);
    (void)snprintf(mark, UNDO_MARK_BYTES, "%u@%s", number, id);
    return mark;
}

static enum outcome keep(const struct cluster *cluster, const char *what, unsigned *number)
{
    static struct background_call call;
    const enum status status = nodes_keep_undo(cluster, &call, number);
    if (status != STATUS_OK) {
        progress("no service is changed without a restore point");
        return nodes_fail(cluster, what, status, &call);
    }
    progress("kept restore point %u", *number);
    return OUTCOME_OK;
}

enum outcome undo_prepare(const struct cluster *cluster, const char *what, bool changes,
                          const char *mark, struct undo *undo)
{
    static struct past past;
    char other[UNDO_MARK_BYTES];
    *undo = (struct undo){.number = 0};
    enum outcome outcome = changes ? keep(cluster, what, &undo->number) : OUTCOME_OK;
    outcome = outcome == OUTCOME_OK && *mark != 0 ? nodes_list(cluster, what, &past) : outcome;
    for (unsigned at = 0; at < past.count; at++) {
        const unsigned number = (unsigned)past.points[at].number;
        if (strcmp(mark_of(cluster, number, other), mark) == 0) {
            undo->working = number;
            undo->working_ms = past.points[at].time_ms;
        }
    }
    if (undo->working != 0 || undo->number != 0) {
        (void)mark_of(cluster, undo->working != 0 ? undo->working : undo->number, undo->mark);
    }
    return outcome;
}

void undo_advise(const struct cluster *cluster, const struct undo *undo)
{
    if (undo->number != 0) {
        progress("to undo this, and all that was written since: %s rewind %s %u", command_name(),
                 cluster->shown, undo->number);
    }
    if (undo->working != 0) {
        char when[TIMESTAMP_BYTES];
        progress("no update has succeeded since %s; to go back there, losing all that was written "
                 "since: %s rewind %s %u",
                 timestamp_text(undo->working_ms / 1000, when), command_name(), cluster->shown,
                 undo->working);
    }
}

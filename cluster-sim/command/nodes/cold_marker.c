#include "cluster-sim/command/nodes/cold_marker.h"

#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/nodes/restore_point_request.h"

bool cold_marker_find(unsigned leader, struct cold_marker *marker)
{
    static const char key[] = " name " COLD_MARKER_PREFIX;
    static struct background_call call;
    const enum status status =
        leader == 0 ? STATUS_NOT_LEADER : nodes_ask(leader, "moments", &call);
    *marker = (struct cold_marker){.number = 0};
    for (char *rest = call.text; status == STATUS_OK && rest != NULL;) {
        const char *line = strsep(&rest, "\n"), *name = strstr(line, key);
        unsigned number;
        uint64_t undo;
        if (name != NULL && sscanf(line, "moment %9u", &number) == 1 &&
            parse_number(name + strlen(key), 1, number, &undo)) {
            *marker = (struct cold_marker){number, (unsigned)undo};
        }
    }
    return status == STATUS_OK || status == STATUS_INVALID; /* a release without restore points */
}

void cold_marker_complete_status(struct cluster_status *status)
{
    struct node_status *leader = &status->nodes[status->leader];
    struct cold_marker marker;
    if (strverscmp(leader->release, "0.10") >= 0 && strverscmp(leader->release, "0.14.2") < 0 &&
        cold_marker_find(status->leader, &marker)) {
        leader->past.cold_point = marker.number;
    }
}

enum outcome cold_marker_require_none(const struct cluster *cluster)
{
    static struct cluster_status status;
    struct cold_marker marker;
    const uint64_t deadline_ms = clock_ms() + COMMAND_MOMENT_LEADER_MS;
    for (;; sleep_ms(COMMAND_MOMENT_ASK_MS)) {
        status_collect(cluster, &status);
        if (cold_marker_find(status.leader, &marker)) {
            break;
        }
        if (clock_ms() > deadline_ms) {
            return outcome_fail(OUTCOME_NO_QUORUM,
                                "the world has no files yet, and no leader answers; look at: %s "
                                "status %s",
                                command_name(), cluster->shown);
        }
    }
    if (marker.number == 0) {
        return OUTCOME_OK;
    }
    return outcome_fail(OUTCOME_FAILED,
                        "the world has no files, as a cold reboot is unfinished; to finish it: %s "
                        "world reboot %s --cold; to return to the old world: %s rewind %s %u",
                        command_name(), cluster->shown, command_name(), cluster->shown,
                        marker.number);
}

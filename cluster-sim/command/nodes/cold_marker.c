#include "cluster-sim/command/nodes/cold_marker.h"

#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/nodes/restore_point_request.h"

void cold_marker_name(struct cold_marker *marker, uint64_t paths_hash)
{
    char name[2 * MOMENT_NAME_BYTES];
    (void)snprintf(name, sizeof name,
                   marker->target == 0 ? COLD_MARKER_PREFIX "%u" : COLD_MARKER_PREFIX "%u-%016llx",
                   marker->target == 0 ? marker->undo : marker->target,
                   (unsigned long long)paths_hash);
    text_copy(marker->name, sizeof marker->name, name); /* with as much of the hash as fits */
}

bool cold_marker_find(unsigned leader, struct cold_marker *marker)
{
    static const char key[] = " name " COLD_MARKER_PREFIX;
    static struct background_call call;
    const enum status status =
        leader == 0 ? STATUS_NOT_LEADER : nodes_ask(leader, "moments", &call);
    *marker = (struct cold_marker){.number = 0};
    for (char *rest = call.text; status == STATUS_OK && rest != NULL;) {
        const char *line = strsep(&rest, "\n"), *name = strstr(line, key);
        unsigned number, named;
        char next = 0;
        if (name == NULL || sscanf(line, "moment %9u", &number) != 1 ||
            sscanf(name + strlen(key), "%9u%c", &named, &next) < 1 || named == 0 ||
            named > number || (next != 0 && next != '-')) {
            continue;
        }
        *marker = next == 0 ? (struct cold_marker){number, .undo = named}
                            : (struct cold_marker){number, .undo = number - 1, .target = named};
        text_copy(marker->name, sizeof marker->name, name + strlen(" name "));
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

enum outcome cold_marker_refuse(const struct cluster *cluster, const struct cold_marker *marker,
                                const char *problem)
{
    const char *name = command_name(), *shown = cluster->shown;
    if (marker->target != 0) {
        return outcome_fail(OUTCOME_FAILED,
                            "%s, as a rewind is unfinished; finish it with the same paths: %s "
                            "rewind %s %u --keep PATH; to return to the old world: %s rewind %s %u",
                            problem, name, shown, marker->target, name, shown, marker->number);
    }
    return outcome_fail(OUTCOME_FAILED,
                        "%s, as a cold reboot is unfinished; to finish it: %s world reboot %s "
                        "--cold; to return to the old world: %s rewind %s %u",
                        problem, name, shown, name, shown, marker->number);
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
    return cold_marker_refuse(cluster, &marker, "the world has no files");
}

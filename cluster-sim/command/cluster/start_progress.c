#include "cluster-sim/command/cluster/start_progress.h"

#include <string.h>

static unsigned stage_of(const struct node_status *node)
{
    static const char *const stages[] = {"filling", "applying", "over"};
    for (unsigned at = 0; at < sizeof stages / sizeof *stages && node->answered; at++) {
        if (strcmp(node->start, stages[at]) == 0) {
            return at + 1;
        }
    }
    return 0;
}

bool start_progress_note(struct start_progress *furthest, const struct node_status *node)
{
    const struct start_progress now = {stage_of(node), strcmp(node->start, "over") == 0
                                                           ? node->store.catchup_done
                                                           : node->start_done};
    if (now.stage < furthest->stage ||
        (now.stage == furthest->stage && now.done <= furthest->done)) {
        return false;
    }
    *furthest = now;
    return true;
}

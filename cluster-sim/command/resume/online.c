#include "cluster-sim/command/resume/online.h"

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/state/offline.h"

extern const struct command cmd_network_set;

enum outcome online_if_due(struct cluster *cluster, enum outcome started)
{
    char directory[] = ".", option[] = "--online";
    char *words[] = {directory, option, NULL};
    struct arguments arguments;
    if ((started == OUTCOME_OK || started == OUTCOME_DEGRADED) && offline_ends_at_start(cluster)) {
        TRY(arguments_take(&arguments, &cmd_network_set, 2, words));
        TRY(cmd_network_set.with(cluster, &arguments));
    }
    return started;
}

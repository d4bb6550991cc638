#include "cluster-sim/command/cluster/enter.h"

#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/nodes/roster/adopt.h"
#include "cluster-sim/command/state/hand_edit.h"
#include "cluster-sim/command/state/monitor.h"
#include "cluster-sim/command/state/registry.h"

enum outcome enter_for_command(struct cluster *cluster, const char *directory,
                               const struct command *command)
{
    TRY(cluster_enter(cluster, directory));
    registry_add(cluster->directory);
    if (!command->looks && monitor_is_here()) {
        return monitor_refuse(cluster);
    }
    /* A failure is reported, but must not prevent `stop` or `destroy`. No node starts after it. */
    const enum outcome resumed = roster_adopt_resume(cluster);
    (void)resumed;
    return hand_edit_check_command(cluster, command->name);
}

/* `eidolon world reboot`. Every failure is reported. */
#ifndef EIDOLON_COMMAND_VERBS_REBOOT_H
#define EIDOLON_COMMAND_VERBS_REBOOT_H

#include "cluster-sim/command/base/arguments.h"
#include "cluster-sim/command/state/cluster.h"

/* Returns when the services have started again; OK even if some have failed, which it names.
 * DEGRADED: a cold reboot could not carry all files or objects over. */
MUST_CHECK enum outcome command_world_reboot(struct cluster *cluster,
                                             const struct arguments *arguments);

#endif

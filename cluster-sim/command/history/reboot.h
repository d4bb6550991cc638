/* The end of a reboot, for the commands that cause one. */
#ifndef EIDOLON_COMMAND_HISTORY_REBOOT_H
#define EIDOLON_COMMAND_HISTORY_REBOOT_H

#include "cluster-sim/command/state/cluster.h"

/* Wait for a boot after number `before`, and for its services. OK even if some have failed, which
 * it names. `what`: the command, for messages. Failures are reported. */
MUST_CHECK enum outcome reboot_await(const struct cluster *cluster, const char *what,
                                     unsigned before);

#endif

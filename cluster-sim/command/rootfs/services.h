/* The command's access to a world's services: their ports and logs. */
#ifndef EIDOLON_COMMAND_BRING_SERVICES_H
#define EIDOLON_COMMAND_BRING_SERVICES_H

#include "cluster-sim/command/state/cluster.h"

/* For `start`, once the world answers: upload a missing root file system, set a clone's host name,
 * and forward and print an image's ports. FAILED: reported. */
MUST_CHECK enum outcome services_welcome(const struct cluster *cluster);

/* `eidolon log DIR --service NAME`. NOT_FOUND: there is no such service. FAILED: the world has none
 * at all, or was not reached. Both are reported. */
MUST_CHECK enum outcome services_print_log(const struct cluster *cluster, const char *name,
                                           const char *tail, bool follows);

/* Is the working directory the copy of a restore point, which runs no programs and never boots
 * (history/copy.h)? */
bool services_is_paused_copy(void);

#endif

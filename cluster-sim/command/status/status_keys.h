/* The condition for an unfinished replacement of keys (state/rekey.h). */
#ifndef EIDOLON_COMMAND_STATUS_STATUS_KEYS_H
#define EIDOLON_COMMAND_STATUS_STATUS_KEYS_H

#include "cluster-sim/command/nodes/status/status.h"

/* Call it before status_conditions_judge. It does nothing without an administrator's key. */
void status_keys_derive(const struct cluster *cluster, struct cluster_status *status);

#endif

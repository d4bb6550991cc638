/* `eidolon status`. */
#ifndef EIDOLON_COMMAND_VERBS_STATUS_H
#define EIDOLON_COMMAND_VERBS_STATUS_H

#include "cluster-sim/command/state/cluster.h"

/* `form`: json, prometheus, or any other for a table (NULL, too). The outcome is the cluster's
 * state, except for prometheus: there the state is in the samples, and the outcome is OK. */
MUST_CHECK enum outcome command_status(const struct cluster *cluster, const char *form);

#endif

/* The commands for an application that `up` has installed. */
#ifndef EIDOLON_COMMAND_VERBS_COMPOSE_SERVICES_H
#define EIDOLON_COMMAND_VERBS_COMPOSE_SERVICES_H

#include "cluster-sim/command/base/arguments.h"
#include "cluster-sim/command/state/cluster.h"

MUST_CHECK enum outcome down_command(struct cluster *cluster, const struct arguments *arguments);
MUST_CHECK enum outcome ps_command(struct cluster *cluster, const struct arguments *arguments);
/* `shell --service`. Returns as shell_command. */
MUST_CHECK enum outcome service_shell(struct cluster *cluster, const struct arguments *arguments);

#endif

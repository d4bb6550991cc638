/* `eidolon down`: removes the containers of the installed project, or of some of its services, and
 * on request their volumes. Each word must name a service or the Compose file of that project, and
 * all are checked before anything changes. */
#ifndef EIDOLON_COMMAND_VERBS_COMPOSE_DOWN_H
#define EIDOLON_COMMAND_VERBS_COMPOSE_DOWN_H

#include "cluster-sim/command/base/arguments.h"
#include "cluster-sim/command/state/cluster.h"

/* NOT_FOUND: a word names nothing. FAILED: also if it names another project. Both are reported. */
MUST_CHECK enum outcome down_command(struct cluster *cluster, const struct arguments *arguments);

#endif

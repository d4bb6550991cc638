/* `eidolon ps` lists the Compose services that `eidolon up` has installed, as `docker compose ps`
 * does. `eidolon shell` runs a program in the world, or with --service in a service's container.
 * services.c defines both commands; this header has only a message that others share. */
#ifndef EIDOLON_COMMAND_VERBS_COMPOSE_SERVICES_H
#define EIDOLON_COMMAND_VERBS_COMPOSE_SERVICES_H

#include "cluster-sim/command/state/cluster.h"

/* Print that the cluster runs no Compose services, and how to start some. */
void services_say_none(const struct cluster *cluster);

#endif

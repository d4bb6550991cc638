/* The commands that look into an application that `up` has installed. */
#ifndef EIDOLON_COMMAND_VERBS_COMPOSE_SERVICES_H
#define EIDOLON_COMMAND_VERBS_COMPOSE_SERVICES_H

#include "cluster-sim/command/state/cluster.h"

/* The notice for a cluster without any. */
void services_say_none(const struct cluster *cluster);

#endif

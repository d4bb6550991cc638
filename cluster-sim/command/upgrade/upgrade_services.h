/* The services whose next start this release refuses (objects/programs/systemctl/refused.h). */
#ifndef EIDOLON_COMMAND_UPGRADE_UPGRADE_SERVICES_H
#define EIDOLON_COMMAND_UPGRADE_UPGRADE_SERVICES_H

#include "cluster-sim/command/nodes/status/system_look.h"
#include "cluster-sim/command/state/cluster.h"

/* Warns of each, and stops none. `look` is from after the live update. */
void upgrade_services_warn(const struct cluster *cluster, const struct system_look *look);

#endif

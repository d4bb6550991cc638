/* Which networks services are on, and what their specs say of that
 * (include/world/container_store.h). */
#ifndef EIDOLON_COMMAND_COMPOSE_NETWORKS_H
#define EIDOLON_COMMAND_COMPOSE_NETWORKS_H

#include <stdio.h>

#include "cluster-sim/command/compose/plan.h"

/* Drops the ports of internal services, and prints notices. */
void compose_networks_plan(const struct plan *plan);
/* Writes the keys `network`, `internal` and `network_mode`. */
void compose_networks_write(FILE *spec, const struct plan *plan,
                            const struct plan_service *service);
/* Writes the keys `workstation` and `address`. */
void compose_networks_write_rules(FILE *spec, const struct plan *plan,
                                  const struct plan_service *service);
/* Writes the key `name`. */
void compose_networks_write_names(FILE *spec, const struct plan *plan,
                                  const struct plan_service *service);

#endif

/* The addresses of services, and the names by which they find each other. */
#ifndef EIDOLON_COMMAND_COMPOSE_NAMES_H
#define EIDOLON_COMMAND_COMPOSE_NAMES_H

#include <stdio.h>

#include "cluster-sim/command/compose/plan.h"

/* Sets each service's `now` and `host`. One that the world has keeps its address. FAILED: reported. */
MUST_CHECK enum outcome compose_names_plan(struct plan *plan);
/* Its /etc/hosts. Other services are left to its DNS server. */
void compose_names_write(FILE *hosts, const struct plan *plan, const struct plan_service *service);

#endif

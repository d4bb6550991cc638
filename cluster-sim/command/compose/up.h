/* Makes a cluster run what a Compose file describes: `up`, `compose up` and `compose run`. */
#ifndef EIDOLON_COMMAND_COMPOSE_UP_H
#define EIDOLON_COMMAND_COMPOSE_UP_H

#include "cluster-sim/command/compose/plan.h"

/* `plan` has its project and `cluster`, which is entered or zeros. Creates and starts the cluster
 * if needed, and holds its Compose lock meanwhile. Afterwards the plan has only the chosen
 * services. Prints only to standard error. Failures are reported. */
MUST_CHECK enum outcome up_run(struct plan *plan, const struct up_request *request);

/* Prints where clients reach the plan's services. */
void up_print_ports(const struct plan *plan);

extern const struct command_option up_replace_option;

#endif

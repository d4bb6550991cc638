/* Which services an `up` changes, and which it leaves as they are.
 *
 * What one service mounts decides how another's paths are stored. So the plan has all services of
 * the file until its mounts are planned, and a container is the same whichever were chosen. */
#ifndef EIDOLON_COMMAND_COMPOSE_CHOICE_H
#define EIDOLON_COMMAND_COMPOSE_CHOICE_H

#include "cluster-sim/command/compose/plan.h"

/* Sets the plan's `services` and `spared` from its request, project and world. */
void choice_make(struct plan *plan);
/* Drops the services that are not chosen. */
void choice_narrow(struct plan *plan);
/* Whether a chosen service gets a new container even if it has not changed. */
bool choice_recreates(const struct plan *plan, const char *name);

#endif

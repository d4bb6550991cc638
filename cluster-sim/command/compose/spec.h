/* A service's spec (include/world/container_store.h): its image's configuration, overridden by the
 * Compose file as Docker does that. */
#ifndef EIDOLON_COMMAND_COMPOSE_SPEC_H
#define EIDOLON_COMMAND_COMPOSE_SPEC_H

#include "cluster-sim/command/compose/plan.h"

/* Adds all to the upload, and sets each service's `is_changed`. Names, ports and mounts are planned.
 * FAILED: reported. */
MUST_CHECK enum outcome compose_specs_pack(struct plan *plan);

#endif

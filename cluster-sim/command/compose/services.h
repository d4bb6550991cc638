/* `eidolon ps` lists the Compose services that `eidolon up` has installed, as `docker compose ps`
 * does. `eidolon shell` runs a program in the world, or with --service in a service's container.
 * services.c defines both commands; this header has what others share. */
#ifndef EIDOLON_COMMAND_COMPOSE_SERVICES_H
#define EIDOLON_COMMAND_COMPOSE_SERVICES_H

#include <jansson.h>

#include "cluster-sim/command/state/cluster.h"

/* Print that the cluster runs no Compose services, and how to start some. */
void services_say_none(const struct cluster *cluster);

/* These take services as the runtime reports them (runtime.h). */
enum { SERVICES_STATUS_BYTES = 128 };
bool services_is_active(const json_t *service);
/* As in "running 40 s, healthy". Returns `text`. */
const char *services_describe(const json_t *service, char text[SERVICES_STATUS_BYTES]);
void services_print_table(const struct cluster *cluster, json_t *services);

#endif

/* A service's `ports`. No two of a project publish the same port of the host. */
#ifndef EIDOLON_COMMAND_COMPOSE_FILE_PORTS_H
#define EIDOLON_COMMAND_COMPOSE_FILE_PORTS_H

#include "cluster-sim/command/compose/file/item.h"

/* Add an entry in the short or long syntax to the service. */
void ports_parse_entry(const struct item *item, json_t *service);

#endif

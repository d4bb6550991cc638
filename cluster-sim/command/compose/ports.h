/* The published ports of services: {protocol, target, published, world, loopback_only, address}.
 *
 * Each is a port of the world, with the file's number where possible. So a forward stays right when
 * an update, or the rewind of one, gives that port to another service. The forwards are persistent,
 * and COMPOSE_FORWARDS_FILE lists them again, apart from the user's. Failures are reported. */
#ifndef EIDOLON_COMMAND_COMPOSE_PORTS_H
#define EIDOLON_COMMAND_COMPOSE_PORTS_H

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/compose/plan.h"

enum { PORT_ADDRESS_BYTES = 32 };

/* Its value is the request's `listen`. COMPOSE_LISTEN_FILE remembers it. */
extern const struct command_option compose_listen_option;

/* Sets each service's `ports`. */
MUST_CHECK enum outcome compose_ports_plan(struct plan *plan);
MUST_CHECK enum outcome compose_ports_open(const struct plan *plan);
/* Closes the forwards that the plan does not need. */
MUST_CHECK enum outcome compose_ports_close(struct cluster *cluster, const struct plan *plan);
/* Closes all but those of `world`, which is a report (runtime.h), or NULL. */
MUST_CHECK enum outcome compose_ports_keep(struct cluster *cluster, json_t *world);

/* Where clients connect, as ADDRESS:PORT. False: nowhere; it lacks a forward or its address. */
bool compose_port_address(const struct cluster *cluster, const json_t *port,
                          char text[PORT_ADDRESS_BYTES]);

#endif

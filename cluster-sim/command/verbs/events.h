/* `eidolon events`: what happened to a cluster and when, merged from all its nodes (event_file.h).
 *
 * It needs no node to run, and of a cluster on one machine no background process. */
#ifndef EIDOLON_COMMAND_EVENTS_H
#define EIDOLON_COMMAND_EVENTS_H

#include "cluster-sim/command/base/arguments.h"
#include "cluster-sim/command/base/outcome.h"
#include "cluster-sim/command/state/cluster.h"

/* DEGRADED: a host does not answer, so what only it knows is missing; said. */
MUST_CHECK enum outcome events_command(struct cluster *cluster, const struct arguments *arguments);

#endif

/* The services of a world's system, from outside: their ports, and what they said. */
#ifndef EIDOLON_COMMAND_BRING_SERVICES_H
#define EIDOLON_COMMAND_BRING_SERVICES_H

#include "cluster-sim/command/state/cluster.h"

/* For `start`, when the world answers: it gets its system if it has none, a clone gets its name, and
 * the ports of an image are forwarded and printed. A world of an older release has neither name nor
 * ports. FAILED: said. */
MUST_CHECK enum outcome services_welcome(const struct cluster *cluster);

/* `eidolon log DIR --service NAME`. NOT_FOUND: there is no such service. FAILED: the world has none
 * at all, or was not reached. Said. */
MUST_CHECK enum outcome services_print_log(const struct cluster *cluster, const char *name);

#endif

/* Manages the world's sessions: `eidolon session`. */
#ifndef EIDOLON_COMMAND_SESSIONS_H
#define EIDOLON_COMMAND_SESSIONS_H

#include <stdbool.h>

#include "cluster-sim/command/state/cluster.h"

/* End a session, its program and its threads. One that has ended already is no failure. */
MUST_CHECK enum outcome sessions_end_if_there(const struct cluster *cluster, const char *session);

/* Check that the session exists. NOT_FOUND is not reported. */
MUST_CHECK enum outcome sessions_find(const struct cluster *cluster, const char *what,
                                      const char *session);

/* In a Linux world, create a session for the encoded program request `wish` unless it exists;
 * *begun says which. `again`: also if its program has exited. Failures are reported. */
MUST_CHECK enum outcome sessions_begin(const struct cluster *cluster, const char *session,
                                       const char *wish, size_t bytes, bool again, bool *begun);

#endif

/* Looking after the world's sessions: `eidolon session`. */
#ifndef EIDOLON_COMMAND_SESSIONS_H
#define EIDOLON_COMMAND_SESSIONS_H

#include <stdbool.h>

#include "cluster-sim/command/state/cluster.h"

/* End a session, its program and its threads. One that has ended already is no failure. */
MUST_CHECK enum outcome sessions_end_if_there(const struct cluster *cluster, const char *session);

/* Is there one of that name? NOT_FOUND: no; not said. */
MUST_CHECK enum outcome sessions_find(const struct cluster *cluster, const char *what,
                                      const char *session);

/* In a world of Linux programs: begin a session with the program of `wish`, unless there is one; *begun
 * says which. `anew`: one whose program has ended does not count. Not OK: said. */
MUST_CHECK enum outcome sessions_begin(const struct cluster *cluster, const char *session,
                                       const char *wish, size_t bytes, bool again, bool *begun);

#endif

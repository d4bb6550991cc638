/* Looking after the world's sessions: `eidolon session`. */
#ifndef EIDOLON_COMMAND_SESSIONS_H
#define EIDOLON_COMMAND_SESSIONS_H

#include <stdbool.h>

#include "cluster-sim/command/state/cluster.h"

/* Print what sessions there are and what they do, as a table or as JSON; or all that the world keeps
 * of one: its threads, their last exceptions, its last output. */
MUST_CHECK enum outcome sessions_list(const struct cluster *cluster, bool json);
MUST_CHECK enum outcome sessions_show(const struct cluster *cluster, const char *session);

/* End what the session runs, its threads and itself. NOT_FOUND: there is none; FAILED: it cannot be,
 * or the world is of an older release; said. */
MUST_CHECK enum outcome sessions_end(const struct cluster *cluster, const char *session);
/* The same, but one that has ended already is no failure. */
MUST_CHECK enum outcome sessions_end_if_there(const struct cluster *cluster, const char *session);

/* Is there one of that name? NOT_FOUND: no; not said. */
MUST_CHECK enum outcome sessions_find(const struct cluster *cluster, const char *what,
                                      const char *session);

/* In a world of Linux programs: begin a session with the program of `wish`, unless there is one; *begun
 * says which. `anew`: one whose program has ended does not count. Not OK: said. */
MUST_CHECK enum outcome sessions_begin(const struct cluster *cluster, const char *session,
                                       const char *wish, size_t bytes, bool anew, bool *begun);

#endif

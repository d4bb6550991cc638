/* Sessions that run a Linux program on a pseudoterminal, whose master is the session's screen and
 * its viewers' keys (objects/session/). Implements objects/core/language.h.
 *
 * - Keys reach the terminal unchanged. It has the session's size.
 * - Viewers apply backpressure. One that stalls for VIEWER_STALL_MS is skipped and later redrawn.
 * - The session ends with its program. Without a viewer, it stays until its last screen has been
 *   seen, it is ended, or its slot is needed.
 * - Ending it sends SIGHUP to the program's group and the foreground group, then SIGKILL after
 *   LOGIN_HANG_UP_MS. */
#ifndef OBJECTS_WORLD_RUN_SESSIONS_H
#define OBJECTS_WORLD_RUN_SESSIONS_H

#include <stdbool.h>
#include <stddef.h>

struct session;

/* Create a session; `name` must be valid and unused. Takes ownership of `launch_request` (run.h).
 * Returns NULL, or an error message. */
const char *sessions_begin_program(const char *name, size_t name_bytes, char *launch_request,
                                   size_t bytes);

/* The session's first process; 0: it has none, or is another kind of session. */
int sessions_program_process(struct session *session);

/* Whether the session's program has ended, leaving only its last screen. */
bool sessions_program_is_over(struct session *session);

#endif

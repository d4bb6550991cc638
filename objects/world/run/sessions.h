/* Sessions of Linux programs: a program at a terminal whose other end is a session's screen and the
 * keys of its viewers (objects/session/). To the library this is a language (objects/core/language.h).
 *
 * Promises:
 * - Keys reach the terminal as they were typed. Its size is the session's.
 * - The program says no more than its viewers take, as at any terminal. One that takes nothing for
 *   VIEWER_STALL_MS is not waited for, and is shown the screen anew when it is back.
 * - The session ends with its program. If nobody watches then, it stays until somebody has seen its last
 *   screen, ends it, or needs its place.
 * - Ending it hangs up: SIGHUP for the program's group and the one in front, and LOGIN_HANG_UP_MS later
 *   SIGKILL for what is left of them. */
#ifndef OBJECTS_WORLD_RUN_SESSIONS_H
#define OBJECTS_WORLD_RUN_SESSIONS_H

#include <stdbool.h>
#include <stddef.h>

struct session;

/* A new session of this name, which is valid and nobody's. `wish` (objects/world/run/run.h) is
 * taken. Returns why not, as a sentence; NULL: it has begun. */
const char *sessions_begin_program(const char *name, size_t name_bytes, char *launch_request,
                                   size_t bytes);

/* The first process of one of these; 0: it has none, or is none of them. */
int sessions_program_process(struct session *session);

/* Is it one of these, and only its last screen is left? */
bool sessions_program_is_over(struct session *session);

#endif

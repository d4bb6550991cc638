/* The user's end of a session: an interactive terminal. It is a plain TCP connection to the world's port 7000 through the forward;
 * a takeover does not end it. */
#ifndef EIDOLON_COMMAND_TERMINAL_H
#define EIDOLON_COMMAND_TERMINAL_H

#include "cluster-sim/command/state/cluster.h"

/* A connection to the world's terminal port, for the command `what`, after a look at whether anybody is there, by `deadline_ms` (0: none).
 * Not OK: said. */
MUST_CHECK enum outcome terminal_connect(const struct cluster *cluster, const char *what, uint64_t deadline_ms, int *descriptor);

/* Attach this terminal to `session` (NULL: main) until Ctrl-] or the connection ends. Protocol: the first line `terminal NAME COLSxROWS`,
 * then bytes both ways. FAILED: the connection ended, or standard input is no terminal; said. */
MUST_CHECK enum outcome terminal_attach(const struct cluster *cluster, const char *session);

/* Likewise to a session of a Linux program, which is there. *exit_status: the program's, if it ended meanwhile, else 0. */
MUST_CHECK enum outcome terminal_attach_program(const struct cluster *cluster, const char *session, int *exit_status);

/* The session's name, `main` if it is NULL. USAGE: it is none; said. */
MUST_CHECK enum outcome terminal_check_session(const char **session);

#endif

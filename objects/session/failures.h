/* The last uncaught exception of each thread, with its traceback, kept for port_sessions.c.
 *
 * Limits: FAILURES_SESSION_MAX per session, FAILURES_MAX in total, and the last FAILURE_BYTES_MAX
 * of each. A session at its limit loses its oldest record; if the table is full, the session with
 * the most records does. */
#ifndef OBJECTS_FAILURES_H
#define OBJECTS_FAILURES_H

#include <stddef.h>
#include <stdint.h>

#include "objects/core/limits.h"

struct session;
struct thread;

struct failure {
    const struct session *session; /* NULL: free */
    uint32_t thread;               /* thread number */
    uint32_t order;                /* sequence number, since the clock may step back */
    uint64_t at_ns;                /* since 1970 */
    size_t bytes;
    char text[FAILURE_BYTES_MAX]; /* as printed */
};

/* Record the exception of a session's thread, replacing its previous one. */
void failure_keep(const struct thread *thread, const char *text, size_t bytes);

/* Return the session's next failure by age after `previous` (NULL: the oldest), or NULL. */
const struct failure *failures_next(const struct session *session, const struct failure *previous);

/* Drop the records of a session that has ended. */
void failures_forget(const struct session *session);

#endif

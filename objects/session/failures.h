/* What programs ended by: the last exception of each thread, with its traceback, for those who look
 * later (port_sessions.c).
 *
 * Bounds: FAILURES_SESSION_MAX of a session, FAILURES_MAX of all together, the last
 * FAILURE_BYTES_MAX of each. Where there is no room the oldest gives way, of all that of the session
 * that has most. */
#ifndef OBJECTS_FAILURES_H
#define OBJECTS_FAILURES_H

#include <stddef.h>
#include <stdint.h>

#include "objects/core/limits.h"

struct session;
struct thread;

struct failure {
    const struct session *session; /* NULL: free */
    uint32_t thread;               /* its number */
    uint32_t order;                /* later ones have a larger one; the time may go back */
    uint64_t at_ns;                /* since 1970 */
    size_t bytes;
    char text[FAILURE_BYTES_MAX]; /* as it was told */
};

/* What a thread of a session has ended by, in place of an earlier one. */
void failure_keep(const struct thread *thread, const char *text, size_t bytes);

/* The session's failures, the oldest first: the one behind `previous` (NULL: the first); NULL at
 * the end. */
const struct failure *failures_next(const struct session *session, const struct failure *previous);

/* The session has ended. */
void failures_forget(const struct session *session);

#endif

/* The operation table of a session's backend, its "language": Python (objects/world/python/jobs.c)
 * or a Linux program on a terminal (objects/world/run/sessions.c). Each session has one.
 *
 * In the session's own thread, the language reads keys and lines (objects/session/input.h), runs
 * them, and writes output (objects/session/session.h). Whole programs sent by clients
 * (objects/session/exec.h) run in separate threads. A language may block only in thread_park
 * (objects/core/threads.h). */
#ifndef OBJECTS_LANGUAGE_H
#define OBJECTS_LANGUAGE_H

#include <stdbool.h>
#include <stddef.h>

struct session;
struct thread;

struct language {
    const char *name;

    /* The main loop of the session's thread. Only session_end ends it. */
    void (*converse)(struct session *session);

    /* Runs a program with the session's variables, in the calling thread, which may be the
     * session's own before `converse`. Takes ownership of `source`, reports errors with exec_write,
     * and returns the exit status. If the thread is still `running` at a live update, this is
     * called again without a source. */
    int (*run)(struct session *session, char *source, size_t bytes);

    /* Allocates a buffer for incoming source code. NULL: no memory. */
    char *(*new_source)(size_t bytes);
    void (*free_source)(char *source);

    /* Interrupts the thread's code, even if it is blocked, as Ctrl-C does. */
    void (*interrupt)(struct thread *thread);

    /* Whether the running code may block. */
    bool (*may_wait)(void);

    /* Whether the session has state worth keeping, beyond the predefined variables. */
    bool (*has_names)(struct session *session);

    /* Frees an ending session's state, and resets its LANGUAGE_SESSION_BYTES. Called from its
     * thread, or while that waits for a line and will not run again. */
    void (*forget)(struct session *session);

    /* Optional operations, for programs that run outside the session's threads. Such a language is
     * never busy and runs no exec: it needs only converse, may_wait, has_names and forget above. */

    /* The terminal size has changed. */
    void (*resized)(struct session *session);

    /* Updates `runs` of the session's thread, for a status query. */
    void (*look)(struct session *session);

    /* Called repeatedly to end the session. True: part of it still runs. */
    bool (*stop)(struct session *session);
};

/* The size of a language's private data in the session (session_language_state), zeroed at first
 * creation. It lies next to the session's counters, so that an input line dirties only one page. */
#define LANGUAGE_SESSION_BYTES 320

#endif

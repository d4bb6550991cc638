/* What a language provides to sessions. Python does (objects/world/python/jobs.c), and so do Linux
 * programs with their terminals (objects/world/run/sessions.c). Each session has one language.
 *
 * A session has a thread of its own in which its language talks with whoever watches: it reads keys
 * and lines (objects/session/input.h), runs them, and writes (objects/session/session.h). Programs
 * that clients send whole (objects/session/exec.h) run in threads of their own. A language waits by
 * thread_park (objects/core/threads.h) only. */
#ifndef OBJECTS_LANGUAGE_H
#define OBJECTS_LANGUAGE_H

#include <stdbool.h>
#include <stddef.h>

struct session;
struct thread;

struct language {
    const char *name;

    /* Serve the session for as long as it lives. In the session's own thread; ends by session_end
     * only. */
    void (*converse)(struct session *session);

    /* Run a program in the session's names, in the running thread; that may be the session's own,
     * before it converses. `source` is taken. Returns the
     * exit status, 0: it ended well. What goes wrong is told by exec_write. A language that leaves the
     * thread `running` when new code comes is called again without a source. */
    int (*run)(struct session *session, char *source, size_t bytes);

    /* Memory for a source that arrives piece by piece; NULL: there is none. */
    char *(*new_source)(size_t bytes);
    void (*free_source)(char *source);

    /* Interrupt what runs in the thread, out of any wait, as Ctrl-C does. */
    void (*interrupt)(struct thread *thread);

    /* May the running code be held up? */
    bool (*may_wait)(void);

    /* Would anybody miss the session's names? Not those that each session has. */
    bool (*has_names)(struct session *session);

    /* The session ends: forget all that was kept for it, its LANGUAGE_SESSION_BYTES too. From its
     * own thread, or while that waits for a line and will not run again. */
    void (*forget)(struct session *session);

    /* --- For programs that run outside of the session's threads. Each may be NULL. Such a language
     * is never busy and runs no exec: of the above it needs converse, may_wait, has_names and forget. */

    /* The session has another size. */
    void (*resized)(struct session *session);

    /* Somebody asks what runs: bring `runs` of the session's thread up to date. */
    void (*look)(struct session *session);

    /* The session is to end; said again and again. True: something of it still runs. */
    bool (*stop)(struct session *session);
};

/* What a language keeps in the session itself (session_language_state): what changes with each line
 * stands beside the session's own counters, so that an epoch writes one page for both. Zero when a
 * session is made for the first time. */
#define LANGUAGE_SESSION_BYTES 320

#endif

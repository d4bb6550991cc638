/* Remote execution (`exec`, `run`): a client sends source code to run in a session's namespace.
 *
 * A program has stdin, stdout, stderr and an exit status. It runs in an extra thread of a session,
 * or in a session of its own, which is named after it, also shows its output, and ends with it. If
 * the client disconnects, the program keeps running: stdin is at EOF, output goes to the session,
 * and its own session remains for later inspection. A transport implements struct exec_handler;
 * port_exec.c does for plain TCP.
 *
 * Limits: each program needs a free thread or session, and one that is blocked on its client can be
 * evicted (places.h). Source is at most EXEC_SOURCE_BYTES_MAX. A program blocks if it prints faster
 * than its client reads. */
#ifndef OBJECTS_EXEC_H
#define OBJECTS_EXEC_H

#include <stdbool.h>
#include <stddef.h>

#include "objects/session/words.h"

struct exec;
struct session;

enum exec_stream { EXEC_OUTPUT, EXEC_ERRORS };

struct exec_handler {
    /* Report the name of the program's own session, when it starts. */
    void (*named)(void *client, const char *session);
    /* Send up to EXEC_OUTPUT_BYTES, all or nothing. After false, call exec_ready to retry. */
    bool (*write)(void *client, enum exec_stream stream, const char *text, size_t bytes);
    /* Read up to `bytes` of input and return the count. 0: EOF if *ended, else call exec_arrived
     * when there is some. NULL: stdin is empty. */
    size_t (*read)(void *client, char *input, size_t bytes, bool *ended);
    /* Request input from the client. NULL: the client sends it unasked. */
    void (*ask)(void *client);
    /* Report the exit status, after all output. After false, call exec_ready to retry. No callback
     * follows true. */
    bool (*ended)(void *client, int status);
    /* Report why the program was refused or evicted. No callback follows. */
    void (*refused)(void *client, const char *reason);
};

/* Prepare to receive `bytes` of source for the session. On failure, returns NULL and a message for
 * the user in *refusal. */
struct exec *exec_open(struct session *session, size_t bytes, const struct exec_handler *handler,
                       void *client, const char **refusal);

/* Like exec_open, for a new session called `name`, or `name-2` and so on. The exec belongs to
 * session `main` until it starts. */
struct exec *exec_open_own(struct word name, size_t bytes, const struct exec_handler *handler,
                           void *client, const char **refusal);

/* Return how much source is missing; append a piece of it. The last piece starts the program. */
size_t exec_missing(const struct exec *exec);
void exec_feed(struct exec *exec, const char *source, size_t bytes);

/* Interrupt the program, as Ctrl-C does. Works as soon as it has a thread. */
void exec_interrupt(struct exec *exec);
/* Report that the client accepts output again. */
void exec_ready(struct exec *exec);
/* Report new input or EOF. */
void exec_arrived(struct exec *exec);
/* Report a half-close. The client may be gone, so further output also goes to the session. */
void exec_doubt(struct exec *exec);
/* Report that the client has disconnected. Incomplete source is discarded. */
void exec_leave(struct exec *exec);

/* --- For the program (of the running thread) -------------------------------------------------- */

/* Write output. `exec` is the current thread's (struct thread), which loses it on disconnect. */
void exec_write(struct exec *exec, enum exec_stream stream, const char *text, size_t bytes);
/* Return how much exec_write accepts without blocking. On 0, park on `exec`. */
size_t exec_room(struct exec *exec, enum exec_stream stream);
/* Does exec_write also copy output to the session? */
bool exec_is_shown(const struct exec *exec);
/* Queue a final error message for a program that cannot print, from any thread. False: no room. */
bool exec_offer_last(struct exec *exec, const char *text, size_t bytes);
/* Read up to `bytes` of input without blocking, and return the count. `text` turns CR and CRLF into
 * LF. 0: EOF if *ended; else park on `exec`, then check that the thread still has it. */
size_t exec_take_input(struct exec *exec, char *input, size_t bytes, bool text, bool *ended);
/* Is input or EOF pending? */
bool exec_input_waits(struct exec *exec);
/* Does the client provide stdin? */
bool exec_has_input(const struct exec *exec);
/* Return the exec that a new thread inherits from the current one, or NULL. If a program has its
 * own session, all its threads print to its client. */
struct exec *exec_of_threads(void);

/* --- For the session and its language --------------------------------------------------------- */

/* Refuse the pending execs of a session that ends. None may be running. */
void execs_end(struct session *session);
/* Return the session's exec after `previous` (NULL: the first), or NULL at the end. */
struct exec *execs_next(const struct session *session, const struct exec *previous);

/* Send what programs have printed. */
void execs_poll(void);
bool execs_poll_is_due(void);

#endif

/* Programs that clients send whole, to be run in a session's names: `exec` and `run`.
 *
 * A program has input, output, standard error apart, and an exit status. It has a thread of its own
 * beside its session, or a session of its own: that is named after it, shows what it prints too, and
 * ends with it. When its client goes it runs on: its input has ended, and what it prints is its
 * session's; a session of its own then stays, for those who look later. What carries source, input
 * and output implements struct exec_way; plain TCP does in port_exec.c.
 *
 * Bounds: as many programs run at once as there are threads and sessions for them; one whose client
 * keeps it waiting gives way to another (places.h). EXEC_SOURCE_BYTES_MAX of source each. A program that
 * prints more than its client takes waits. */
#ifndef OBJECTS_EXEC_H
#define OBJECTS_EXEC_H

#include <stdbool.h>
#include <stddef.h>

#include "objects/session/words.h"

struct exec;
struct session;

enum exec_stream { EXEC_OUTPUT, EXEC_ERRORS };

struct exec_way {
    /* The program begins in a session of its own, of that name. */
    void (*named)(void *client, const char *session);
    /* Take a piece of output whole, at most EXEC_OUTPUT_BYTES. False: not now, and exec_ready
     * follows. */
    bool (*write)(void *client, enum exec_stream stream, const char *text, size_t bytes);
    /* Take input, at most `bytes`, and return how much it was. 0: none has come, and exec_arrived
     * follows; or *ended, and none will. NULL: the program's input is empty. */
    size_t (*read)(void *client, char *input, size_t bytes, bool *ended);
    /* The program waits for input. NULL: the client sends it without being asked. */
    void (*ask)(void *client);
    /* The program ended with this exit status (0: well), and all its output was taken. False: not
     * now, and exec_ready follows. After true nothing more is called. */
    bool (*ended)(void *client, int status);
    /* It does not run, for this reason. Nothing more is called. */
    void (*refused)(void *client, const char *reason);
};

/* A program of `bytes` bytes comes for the session. NULL, and a sentence for the user in *refusal:
 * it cannot. */
struct exec *exec_open(struct session *session, size_t bytes, const struct exec_way *way,
                       void *client, const char **refusal);

/* The same for a session of its own, named `name`, or `name-2` and so on. Its source waits in session
 * `main`. */
struct exec *exec_open_own(struct word name, size_t bytes, const struct exec_way *way, void *client,
                           const char **refusal);

/* How much of the source is still to come, and the next piece of it. With the last one the program
 * begins. */
size_t exec_missing(const struct exec *exec);
void exec_feed(struct exec *exec, const char *source, size_t bytes);

/* Interrupt the program, as Ctrl-C does; from its very beginning on. */
void exec_interrupt(struct exec *exec);
/* The client takes output again. */
void exec_ready(struct exec *exec);
/* Input has come, or its end. */
void exec_arrived(struct exec *exec);
/* The client has closed its end: perhaps it listens, perhaps it has gone. What the program prints from
 * now on is its session's, too. */
void exec_doubt(struct exec *exec);
/* The client has gone. A source that is not whole is forgotten. */
void exec_leave(struct exec *exec);

/* --- For the program (of the running thread) -------------------------------------------------- */

/* `exec` is the running thread's (struct thread); it has none any more when the client goes. */
void exec_write(struct exec *exec, enum exec_stream stream, const char *text, size_t bytes);
/* For a language that is never held up: so much exec_write takes now. 0: park for the exec. */
size_t exec_room(struct exec *exec, enum exec_stream stream);
/* Does exec_write say it to the session, too? */
bool exec_is_shown(const struct exec *exec);
/* Last words about a program that cannot say any itself, from anywhere. False: they find no room. */
bool exec_offer_last(struct exec *exec, const char *text, size_t bytes);
/* Take input that is there, at most `bytes`, and return how much it was; `text`: each line ends by a
 * newline alone, however the client ends it. 0: it has *ended, or there is none yet: park for the exec,
 * then look whether the thread still has it. */
size_t exec_take_input(struct exec *exec, char *input, size_t bytes, bool text, bool *ended);
/* Is there input, or its end? */
bool exec_input_waits(struct exec *exec);
/* Does its client send any? */
bool exec_has_input(const struct exec *exec);
/* The exec of a thread that the running one starts: all threads of a session of its own print to its
 * client. */
struct exec *exec_of_threads(void);

/* --- For the session and its language --------------------------------------------------------- */

/* The session ends: sources that are not whole are refused. None runs. */
void execs_end(struct session *session);
/* The session's exec behind `previous` (NULL: the first); NULL at the end. */
struct exec *execs_next(const struct session *session, const struct exec *previous);

/* Send what programs have printed. */
void execs_poll(void);
bool execs_poll_is_due(void);

#endif

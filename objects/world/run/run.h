/* Programs that clients of the world have started: their beginning, their input and output,
 * their end.
 *
 * Promises:
 * - Input is asked for when the program wants some, and never more than it has room for. So a client
 *   takes nothing from its own input that nobody reads, and what it says besides is heard at once.
 * - Output and errors come in their order, each. The end comes behind both.
 * - When the client goes, the program's group gets SIGHUP, as from a terminal that hangs up. One that
 *   ignores it goes on, and so does one that was to stay. A way may have it as sshd does instead.
 *
 * Bounds: limits.h. Who is too late finds no process left and is told so. */
#ifndef OBJECTS_WORLD_RUN_RUN_H
#define OBJECTS_WORLD_RUN_RUN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct run;
struct terminal;

/* How a client is told. Runs point to it: it is KEPT. */
struct run_handler {
    bool merged; /* errors are output */
    /* Without a terminal the pipes are all that joins them: the end comes when nobody can write any
     * more, and a client that goes sends no signal. */
    bool as_sshd;
    /* Returns how much the client takes now; the rest comes again. */
    size_t (*output)(void *client, bool errors, const char *text, size_t bytes);
    /* As wait4 tells it; the run is no more behind that. False: not now, and it comes again. */
    bool (*ended)(void *client, int status);
    /* The program would take so much input now. Said again until some has come. */
    void (*ask)(void *client, size_t bytes_max);
};

/* What a program shall be: texts, each with a zero behind it and a letter before it:
 *
 *   a ARGUMENT         the first one is the program: a path, or a name to be looked for in PATH
 *   e NAME=VALUE       more environment than each program has (run_start.c)
 *   u USER             who runs it, with the groups and the home that the system says; not given: root
 *   l                  in place of the arguments: the user's login shell
 *   c COMMAND          ... or that shell, for this command
 *   d FOLDER           where it begins; not given: at home, or at the root
 *   t COLSxROWS        it has a terminal of this size
 *   n NAME             a variable that names that terminal
 *   k                  it stays when its client goes: nothing is told, and what it says is lost
 *
 * Begin it. `wish`, from malloc, is taken. What is wrong with it is told as the program's own errors,
 * with the exit status that shells have for it. NULL: there is no place. */
struct run *run_begin(const struct run_handler *handler, void *client, char *launch_request,
                      size_t bytes);
#define RUN_NO_PLACE "too many programs run at once, or there is no memory"

/* NULL: it has none. */
struct terminal *run_terminal(const struct run *run);
/* The number of its first process, and of its session. 0: it has not begun, or has ended. */
int run_process(const struct run *run);

/* Input that was asked for; how much was taken. */
size_t run_type(struct run *run, const char *input, size_t bytes);
/* So much more it would take now. */
size_t run_room(const struct run *run);
/* No more comes. */
void run_end_input(struct run *run);
/* To the program and its group. */
void run_signal(struct run *run, int number);
/* Likewise, but only to those that kill(2) lets the run's user reach. */
void run_signal_as_user(struct run *run, int number);
void run_resize(struct run *run, unsigned columns, unsigned rows);
/* The client has gone. */
void run_leave(struct run *run);

/* Bring on what all of them have to say. In each round of the scheduler. New programs wait until
 * `may_start` is true. */
void runs_poll(bool may_start);
/* A client takes output again, and the round may be past runs_poll: there is to be another one. */
void runs_note_due(void);
bool runs_poll_is_due(void);

#endif

/* Runs programs for the world's clients, and relays their input, output and exit status.
 *
 * - Input is requested only when the program wants it and has room. So a client consumes no input
 *   that nobody reads, and its control messages are never delayed.
 * - stdout and stderr are each delivered in order. The exit status follows both.
 * - When the client disconnects, the process group gets SIGHUP, unless the run is detached (`k`) or
 *   the handler sets `as_sshd`.
 *
 * A request beyond the bounds of limits.h is refused with a message. */
#ifndef OBJECTS_WORLD_RUN_RUN_H
#define OBJECTS_WORLD_RUN_RUN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "objects/linux/lib/table_use.h"

struct run;
struct terminal;

/* Callbacks to a client. Runs point to them, so they must be KEPT. */
struct run_handler {
    bool merged; /* stderr goes to stdout */
    /* Without a terminal: the run ends when its pipes have no writer; no SIGHUP on disconnect. */
    bool as_sshd;
    /* Returns the bytes accepted; the rest is offered again. */
    size_t (*output)(void *client, bool errors, const char *text, size_t bytes);
    /* Delivers the wait4(2) status, after which the run is gone. False: retry later. */
    bool (*ended)(void *client, int status);
    /* Requests input, for which there is `bytes_max` of room. Repeated until some arrives. */
    void (*ask)(void *client, size_t bytes_max);
};

/* Start a program. A launch request is a list of NUL-terminated strings, each with a tag byte:
 *
 *   a ARGUMENT     the first is the program: a path, or a name to search for in PATH
 *   e NAME=VALUE   added to the default environment (run_start.c)
 *   u USER         run with this user's ids, groups and home; default: root
 *   l              instead of arguments: the user's login shell
 *   c COMMAND      instead of arguments: a command for that shell
 *   p              a login: it gets /etc/environment, and with l or c, except for root, a PAM
 *                  session if the system has runuser
 *   d DIRECTORY    working directory; default: the home directory, or /
 *   t COLSxROWS    allocate a terminal of this size
 *   n NAME         a variable that names that terminal
 *   k              keep running after a disconnect, without a signal; output is discarded
 *
 * Takes ownership of `launch_request`, from malloc. Errors in it are reported on the program's
 * stderr, with a shell's exit status. NULL: see RUN_NO_PLACE. */
struct run *run_begin(const struct run_handler *handler, void *client, char *launch_request,
                      size_t bytes);
#define RUN_NO_PLACE "too many programs run at once, or there is no memory"

/* NULL: it has none. */
struct terminal *run_terminal(const struct run *run);
/* The id of its first process, also its session id. 0: not started, or ended. */
int run_process(const struct run *run);

/* Deliver requested input. Returns the bytes accepted. */
size_t run_type(struct run *run, const char *input, size_t bytes);
/* Bytes of input that it would accept now. */
size_t run_room(const struct run *run);
/* Doubles the input pipe of a program that reads in bulk, within its limit and the free memory. */
void run_widen_input(struct run *run);
void run_end_input(struct run *run);
/* Signals the program and its process group. */
void run_signal(struct run *run, int number);
/* As run_signal, with the permission checks of kill(2) for the run's user. */
void run_signal_as_user(struct run *run, int number);
void run_resize(struct run *run, unsigned columns, unsigned rows);
/* Call when the client disconnects. */
void run_leave(struct run *run);

/* How many runs there are, and their limit. */
struct table_use table_use_runs(void);
/* How many of them have started as this ordinary user. */
unsigned runs_count_of(uint32_t user);

/* Forward all output; it looks at every run. New programs wait until `may_start` is true. */
void runs_poll(bool may_start);
/* Requests another scheduler round, because a client accepts output again. */
void runs_note_due(void);
bool runs_poll_is_due(void);
/* Whether runs_poll looks at more than VIEWERS_MAX runs. */
bool runs_are_many(void);

#endif

/* Runs a Linux program in the world, and relays its standard streams, signals and exit status, as
 * ssh does. objects/world/port/port_program.c has the protocol. */
#ifndef EIDOLON_COMMAND_SHELL_H
#define EIDOLON_COMMAND_SHELL_H

#include "cluster-sim/command/base/arguments.h"
#include "cluster-sim/command/state/cluster.h"

/* The exit status for the command's own failure, as in ssh. Any other may be the program's. */
enum { SHELL_FAILED = 255 };

struct shell_program {
    const struct cluster *cluster;
    const char *what;      /* the command, for messages */
    const char *directory; /* its working directory in the world; NULL: home */
    char **words;          /* the program and its arguments */
    int count;
    int output; /* the descriptor for its output, and then it has no terminal; 0: standard output */
    int errors; /* the descriptor for its errors; 0: standard error */
    bool logs_in;            /* root's login shell runs in place of the words */
    bool stays;              /* it keeps running after this command exits */
    bool decides_on_sigterm; /* a user's program: the command waits for it even after SIGTERM */
    bool no_terminal, no_input;
    /* It only prints. Signals are left to the caller, and it ends with 0 when nobody reads it. */
    bool is_viewer;
};

/* Run it and wait. Returns its exit status, 128 plus its signal, or SHELL_FAILED (reported). */
int shell_run(const struct shell_program *program);

/* The last SIGINT, SIGTERM or SIGHUP that was passed to a program; 0: none. */
int shell_interruption(void);

/* `eidolon shell DIR [--session NAME] [-- PROGRAM [ARGUMENT...]]` */
enum outcome shell_command(struct cluster *cluster, const struct arguments *arguments);

extern const struct command_option shell_session_option;

#endif

/* Programs of a world's Linux system, run from here as if they were here: input, output, errors, signals
 * and how they end. objects/world/port/port_program.c has the protocol. */
#ifndef EIDOLON_COMMAND_SHELL_H
#define EIDOLON_COMMAND_SHELL_H

#include "cluster-sim/command/base/arguments.h"
#include "cluster-sim/command/state/cluster.h"

/* What the command returns when it failed itself: any other number may be a program's. As ssh has it. */
enum { SHELL_FAILED = 255 };

struct shell_program {
    const struct cluster *cluster;
    const char *what;      /* the command, for messages */
    const char *directory; /* where it begins, in the world; NULL: at home */
    char **words;          /* the program and its arguments */
    int count;
    int output; /* the descriptor for its output, and then it has no terminal; 0: standard output */
    int errors; /* the descriptor for its errors; 0: standard error */
    bool logs_in;            /* root's login shell runs in place of the words */
    bool stays;              /* it goes on when this command is gone */
    bool decides_on_sigterm; /* a user's program: the command waits for it even after SIGTERM */
};

/* Run it to its end. Returns its exit status, 128 and the number of the signal that ended it, or
 * SHELL_FAILED: said. */
int shell_run(const struct shell_program *program);

/* Say that a world of Linux programs is too old for `what`. Returns FAILED. */
enum outcome shell_fail_older(const struct cluster *cluster, const char *what);

/* `eidolon shell DIR [--session NAME] [-- PROGRAM [ARGUMENT...]]` */
enum outcome shell_command(struct cluster *cluster, const struct arguments *arguments);

extern const struct command_option shell_session_option;

#endif

/* Runs a program that `run` has copied into a Linux world, as a process of its own. */
#ifndef EIDOLON_COMMAND_RUN_LINUX_H
#define EIDOLON_COMMAND_RUN_LINUX_H

#include <stdbool.h>

#include "cluster-sim/command/state/cluster.h"

struct run_linux {
    const struct cluster *cluster;
    const char *file;  /* on this machine, absolute */
    const char *name;  /* of the file, within its directory */
    const char *place; /* the directory's path in the world, without the first slash */
    char **arguments;
    int argument_count;
    bool stays; /* it keeps running after its client disconnects */
};

/* Is it Python, by its extension or its first line? */
bool run_linux_is_python(const char *file);

/* Does its extension or magic number identify how to run it? */
bool run_linux_is_program(const char *file);

/* Run it in its directory. Returns as shell_run. */
MUST_CHECK int run_linux_execute(const struct run_linux *program);

#endif

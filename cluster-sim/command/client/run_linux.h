/* `run` where the world runs Linux programs: a file of this machine, whatever can run there, with the
 * folder that it is in. Both stay in the world, below /srv/programs; what a program wrote there does,
 * too. */
#ifndef EIDOLON_COMMAND_RUN_LINUX_H
#define EIDOLON_COMMAND_RUN_LINUX_H

#include <stdbool.h>

#include "cluster-sim/command/state/cluster.h"

#define RUN_LINUX_HOME "srv/"

struct run_linux {
    const struct cluster *cluster;
    const char *file, *directory; /* absolute */
    const char *name;             /* the file's, in the folder */
    const char *place;            /* of the folder, in the world, below /srv */
    char **arguments;
    int argument_count;
    bool stays; /* it goes on when its client has gone */
};

/* Is it Python, by the end of its name or by its first line? */
bool run_linux_is_python(const char *file);

/* Does it say what runs it, by the end of its name or by its first bytes? */
bool run_linux_is_program(const char *file);

/* Bring the files. FAILED: said. */
MUST_CHECK enum outcome run_linux_bring(const struct run_linux *program);

/* Run it in its folder. Returns as shell_run. */
MUST_CHECK int run_linux_execute(const struct run_linux *program);

#endif

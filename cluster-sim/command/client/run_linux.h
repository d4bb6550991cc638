/* `run` in a Linux world: copies any program, with its directory, to below /srv/programs and runs
 * it. The copy remains, with whatever the program wrote there. */
#ifndef EIDOLON_COMMAND_RUN_LINUX_H
#define EIDOLON_COMMAND_RUN_LINUX_H

#include <stdbool.h>

#include "cluster-sim/command/state/cluster.h"

#define RUN_LINUX_HOME "srv/"

struct run_linux {
    const struct cluster *cluster;
    const char *file, *directory; /* absolute */
    const char *name;             /* of the file, within the directory */
    const char *place;            /* the directory's path in the world, below /srv */
    char **arguments;
    int argument_count;
    bool stays; /* it keeps running after its client disconnects */
};

/* Is it Python, by its extension or its first line? */
bool run_linux_is_python(const char *file);

/* Does its extension or magic number identify how to run it? */
bool run_linux_is_program(const char *file);

/* Upload the files that run_changes.h chooses. FAILED: reported. */
MUST_CHECK enum outcome run_linux_bring(const struct run_linux *program);

/* Run it in its directory. Returns as shell_run. */
MUST_CHECK int run_linux_execute(const struct run_linux *program);

#endif

/* `demo`: a node's death, a lost disk and a power failure, narrated and measured on a cluster of
 * its own. The work is done by a Python program, which uses nothing but this command. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/outcome.h"
#include "cluster-sim/command/base/own_files.h"
#include "cluster-sim/command/base/try.h"

/* Become that program; returns only when that fails. */
static enum outcome demo_run(const struct arguments *arguments)
{
    (void)arguments;
    static char command[PATH_MAX], demo[PATH_MAX];
    TRY(own_file_find(OWN_FILE_COMMAND, command));
    TRY(own_file_find(OWN_FILE_DEMO, demo));
    if (setenv("EIDOLON", command, 1) == 0) {
        execlp("python3", "python3", demo, (char *)NULL);
    }
    return outcome_fail(OUTCOME_FAILED, "cannot run python3, which runs the demo: %s%s",
                        strerror(errno), errno == ENOENT ? "; apt-get install python3" : "");
}

const struct command cmd_demo = {
    .name = "demo",
    .form = "",
    .summary = "demonstrate failover on a temporary cluster",
    .details =
        "Kills a node, destroys a disk and cuts the power, and reports what a client noticed.",
    .example = "demo",
    .alone = demo_run,
};

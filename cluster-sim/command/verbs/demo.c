#include "cluster-sim/command/verbs/demo.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/own_files.h"

enum outcome demo_run(void)
{
    static char command[PATH_MAX], demo[PATH_MAX];
    enum outcome outcome = own_file_find(OWN_FILE_COMMAND, command);
    if (outcome == OUTCOME_OK) {
        outcome = own_file_find(OWN_FILE_DEMO, demo);
    }
    if (outcome != OUTCOME_OK) {
        return outcome;
    }
    if (setenv("EIDOLON", command, 1) == 0) {
        execlp("python3", "python3", demo, (char *)NULL);
    }
    return outcome_fail(OUTCOME_FAILED, "cannot run python3, which runs the demo: %s%s",
                        strerror(errno), errno == ENOENT ? "; apt-get install python3" : "");
}

/* One command of a service becomes a process: with its user, variables, folder and limits
 * (systemd.exec(5)). Sandboxing, such as ProtectSystem=, is not applied. */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_LAUNCH_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_LAUNCH_H

#include <sys/types.h>

#include "objects/programs/systemctl/unit.h"

#define LAUNCH_PATH "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

/* The exit code of a process that could not become what it should; its output says why. */
enum { LAUNCH_FAILED = 203 };

struct launch {
    const struct unit *unit;
    const char *key;                      /* as ExecStart */
    const char *line;                     /* one of its commands */
    pid_t main;                           /* for $MAINPID; 0: there is none */
    int output;                           /* descriptor */
    void (*report)(const char *sentence); /* gets warnings, and why nothing runs */
    struct list variables;                /* that only the keeper knows */
    int failure; /* a pipe that gets a byte if the program is not executed; 0: none */
};

/* Returns the process, or 0: it cannot have its user, its variables or a process; reported. */
pid_t launch_command(const struct launch *launch);
/* Does a dash before the command say that it may fail? */
bool launch_may_fail(const char *line);
/* Does a plus or an exclamation mark before it say that it runs as root? */
bool launch_stays_root(const char *line);

/* Before a service's first command: report what of its unit is ignored, and make its directories.
 * `output` becomes its user's, so that /dev/stdout can be opened. False: it cannot start; reported. */
bool launch_prepare(const struct unit *unit, int output, void (*report)(const char *sentence));

/* This process is left with the descriptors below `first` only, and with the signals of a new one. */
void launch_leave_caller(int first);

#endif

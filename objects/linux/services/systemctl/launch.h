/* One command of a service becomes a process: with its user, variables, folder and limits
 * (systemd.exec(5)). What is to wall it in, as ProtectSystem=, is passed over. */
#ifndef OBJECTS_LINUX_SERVICES_SYSTEMCTL_LAUNCH_H
#define OBJECTS_LINUX_SERVICES_SYSTEMCTL_LAUNCH_H

#include <sys/types.h>

#include "objects/linux/services/systemctl/unit.h"

#define LAUNCH_PATH "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

/* The exit code of a process that could not become what it should; its output says why. */
enum { LAUNCH_FAILED = 203 };

struct launch {
    const struct unit *unit;
    const char *key;  /* as ExecStart */
    const char *line; /* one of its values */
    pid_t main;       /* for $MAINPID; 0: there is none */
    int output;       /* descriptor */
};

/* Returns the process, or -1: there are too many. */
pid_t launch_command(const struct launch *launch);
/* Does a dash before the command say that it may fail? */
bool launch_may_fail(const char *line);

/* RuntimeDirectory= and its like, for the service's user. `output` becomes that one's, too, so that
 * /dev/stdout can be opened. */
void launch_make_folders(const struct unit *unit, int output);

/* This process is left with the descriptors below `first` only, and with the signals of a new one. */
void launch_leave_caller(int first);

#endif

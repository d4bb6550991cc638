/* Spawns one command of a service with its user, environment, working directory, limits and
 * sandbox (systemd.exec(5)). */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_LAUNCH_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_LAUNCH_H

#include <sys/types.h>

#include "objects/programs/systemctl/unit.h"

#define LAUNCH_PATH "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

/* The exit code if setup or exec fails; the output says why. */
enum { LAUNCH_FAILED = 203 };

struct launch {
    const struct unit *unit;
    const char *key;                      /* such as ExecStart */
    const char *line;                     /* one of its commands */
    pid_t main;                           /* for $MAINPID; 0: there is none */
    pid_t supervisor;                     /* 0: it is the caller */
    int output;                           /* descriptor */
    void (*report)(const char *sentence); /* receives warnings and errors */
    struct list variables;                /* added by the supervisor */
    int failure; /* a pipe that gets a byte if the program is not executed; 0: none */
};

/* Returns the pid, or 0 after reporting an error with the user, the environment or fork. */
pid_t launch_command(const struct launch *launch);
/* Whether the command has the prefix `-`: it may fail. */
bool launch_may_fail(const char *line);
/* Whether it has the prefix `+` or `!`: it runs as root. */
bool launch_stays_root(const char *line);

/* Before a service's first command: reports ignored settings, creates its directories, calls
 * sandbox_begin, and chowns `output` to its user, so that /dev/stdout can be opened. False: an
 * error was reported. */
bool launch_prepare(const struct unit *unit, int output, void (*report)(const char *sentence));

/* Closes descriptors from `first` up, resets signals and scheduling, and calls setsid(2). */
void launch_leave_caller(int first);

#endif

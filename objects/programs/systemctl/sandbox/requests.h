/* A service inherits the process that starts it. So within a sandbox, `systemctl` asks the
 * sandbox's supervisor to run it outside, as when logrotate restarts a server. Only root may. */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_SANDBOX_REQUESTS_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_SANDBOX_REQUESTS_H

/* Names the supervisor for ExecReload=, which does not descend from it. */
#define REQUESTS_VARIABLE "EIDOLON_SUPERVISOR"

/* The supervisor's listening socket; -1: it cannot be made. */
int requests_open(void);
void requests_close(int listener);
/* Serves one waiting request in a child process. */
void requests_take(int listener);

/* Returns only if the caller is in no sandbox. `words` are the program's, and end with NULL. */
void requests_forward(char *const *words);

#endif

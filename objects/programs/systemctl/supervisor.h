/* A service's supervisor: one process that starts it, logs its output, and restarts it when it
 * exits (systemd.service(5)). While the service runs, it sleeps without a timeout, so that an idle
 * world stays idle. SIGTERM makes it stop the service and exit.
 *
 * | phase   | the supervisor                               | then                                |
 * |---------|----------------------------------------------|-------------------------------------|
 * | STARTS  | runs ExecCondition and the ExecStart lines   | RUNS, EXITED; STOPS if one fails    |
 * | RUNS    | waits for the end of the main process        | STOPS; EXITED by RemainAfterExit=   |
 * | EXITED  | waits for SIGTERM                            | STOPS                               |
 * | STOPS   | runs ExecStop, ends the rest, ExecStopPost   | PAUSES if it starts again, or DEAD  |
 * | PAUSES  | waits, with backoff after quick exits        | STARTS, with the unit reloaded      |
 */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_SUPERVISOR_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_SUPERVISOR_H

#include <stdbool.h>

enum {
    SUPERVISOR_CLAIMED = 3
}; /* the descriptor that is closed once the service has a supervisor */

/* Starts a supervisor as a daemon. Afterwards record_await_start waits for the service's start.
 * False: there are too many processes. */
bool keeper_begin(const char *name);

/* Stops the service's supervisor, if any, and waits for it. */
void keeper_end(const char *name);

/* The main function when this binary runs under the name SERVICES_SUPERVISOR. `takes_over`: it
 * replaces its parent, a supervisor that runs an older binary (handover.h). Returns the exit
 * code. */
int supervisor_main(bool takes_over);

#endif

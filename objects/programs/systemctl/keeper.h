/* A service's keeper: one process that starts it, takes what it says, and starts it again when it
 * ended (systemd.service(5)). While the service runs its keeper waits without a deadline (IDLE).
 * SIGTERM lets it stop the service and end.
 *
 * | phase   | the keeper                                   | then                                |
 * |---------|----------------------------------------------|-------------------------------------|
 * | STARTS  | runs ExecCondition and the ExecStart lines   | RUNS, EXITED; STOPS if one fails    |
 * | RUNS    | waits for the end of the main process        | STOPS; EXITED by RemainAfterExit=   |
 * | EXITED  | waits for SIGTERM                            | STOPS                               |
 * | STOPS   | runs ExecStop, ends the rest, ExecStopPost   | PAUSES if it starts again, or DEAD  |
 * | PAUSES  | waits, the longer the more quick ends it saw | STARTS, with the unit read anew     | */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_KEEPER_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_KEEPER_H

#include <stdbool.h>

enum { KEEPER_CLAIMED = 3 }; /* the descriptor that a keeper closes when the service has one */

/* Let the service have a keeper, which is nobody's child. When it returns record_await_start waits
 * for that start. False: there are too many processes. */
bool keeper_begin(const char *name);

/* Until its keeper has ended, if it has one. */
void keeper_end(const char *name);

/* The program, when it was called as SERVICES_KEEPER. `takes_over`: from the keeper that is its
 * parent (handover.h). Returns its exit code. */
int keeper_main(bool takes_over);

#endif

/* A container's state file. Its supervisor writes it, and holds the service's lock.
 *
 *   CREATED -> STARTING -> RUNNING -> EXITED    its program ended, and the policy leaves it so
 *                            ^ v   -> STOPPED   its unit was stopped
 *                         RESTARTING
 *
 * Supervisors of earlier releases keep running, so the numbers stay. */
#ifndef OBJECTS_PROGRAMS_CONTAINER_STATE_H
#define OBJECTS_PROGRAMS_CONTAINER_STATE_H

#include <sys/types.h>

#include "objects/programs/container/spec.h"

enum phase { CREATED, STARTING, RUNNING, RESTARTING, EXITED, STOPPED };

struct state {
    enum phase phase;
    pid_t process; /* its process 1, while it is RUNNING */
    int exit_code; /* of the last run */
    unsigned restarts;
    long long since; /* of the phase, in seconds since 1970 */
};

/* A container whose supervisor has died is EXITED with CONTAINER_FAILED. */
struct state state_read(const struct spec *spec);
void state_enter(const struct spec *spec, struct state *state, enum phase phase);
bool state_is_active(const struct state *state);
const char *state_name(const struct state *state);

#endif

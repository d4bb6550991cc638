/* `eidolon screen`: a user's graphical session. objects/world/port/port_screen.c has the
 * protocol. */
#ifndef EIDOLON_COMMAND_CLIENT_SCREEN_H
#define EIDOLON_COMMAND_CLIENT_SCREEN_H

#include "cluster-sim/command/state/cluster.h"

/* For `start`: wait until the default user's session is ready. A failed session is reported but,
 * like any failed service, does not fail the start. FAILED: the world is lost; reported. */
MUST_CHECK enum outcome screen_await(const struct cluster *cluster);

#endif

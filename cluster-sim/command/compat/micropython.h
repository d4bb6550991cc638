/* Stored worlds with MicroPython. They still run, but have no Linux layer and no live update. */
#ifndef EIDOLON_COMMAND_COMPAT_MICROPYTHON_H
#define EIDOLON_COMMAND_COMPAT_MICROPYTHON_H

#include "cluster-sim/command/state/cluster.h"

#define MICROPYTHON_ADVICE "to migrate it, run `world renew` of release 0.17.0; see CHANGELOG.md"

/* For a command `what` that needs a Linux world. FAILED, reported: the world has MicroPython. */
MUST_CHECK enum outcome micropython_refuse(const struct cluster *cluster, const char *what);

/* Did release 0.1 create the MicroPython world behind this port of 127.0.0.1? One that says nothing
 * in time is taken for a later one: it may be why the user rewinds. */
bool micropython_is_of_first_release(unsigned port);

#endif

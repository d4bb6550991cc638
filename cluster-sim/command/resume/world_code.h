/* The one check of a stored world's code, for the commands that resume it.
 *
 * A world's memory holds its Linux layer, so each disk, restore point and backup has the code of
 * its day. Code from before the previous release always gets the live update. The previous
 * release's stays where it is the way back: after `start`, and at an upgrade's own undo point.
 * A MicroPython world has no live update. All functions work in DIR, and report their failures.
 * The kernel overrules that if access has changed since (rewound_access.h).
 * In a new history they also name the services that need a restart (rootfs/tls_services.h). */
#ifndef EIDOLON_COMMAND_RESUME_WORLD_CODE_H
#define EIDOLON_COMMAND_RESUME_WORLD_CODE_H

#include "cluster-sim/command/state/cluster.h"

/* After an attempt to start the world, whose outcome `started` it returns unless the update fails.
 * The first time after `restore` it also updates the previous release's code. A refused update is a
 * warning, not a failure. */
MUST_CHECK enum outcome world_code_check(const struct cluster *cluster, enum outcome started);

/* The same after a rewind to restore point `number`. */
MUST_CHECK enum outcome world_code_check_rewound(const struct cluster *cluster, uint64_t number);

#endif

/* The part of `eidolon upgrade` for nodes that are too old for a rolling upgrade (nodes/release.h).
 *
 * They cannot talk to new nodes, so all stop at once, as in a power failure, and start with the new
 * kernel. The world resumes from the disks with its programs. */
#ifndef EIDOLON_COMMAND_UPGRADE_RESTART_H
#define EIDOLON_COMMAND_UPGRADE_RESTART_H

#include "cluster-sim/command/nodes/rolling.h"

/* Do that, or finish it if the cluster is stopped. Afterwards rolling_run waits for the nodes.
 * Every failure is reported, and a repetition of the command continues. */
MUST_CHECK enum outcome upgrade_restart_nodes(const struct rolling *change);

/* Replace the background process if it is too old. FAILED, TIMED_OUT: reported. */
MUST_CHECK enum outcome upgrade_restart_background(const struct cluster *cluster);

#endif

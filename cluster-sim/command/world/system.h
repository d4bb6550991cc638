/* The system of a world of Linux programs, from the cluster's folder into the world. */
#ifndef EIDOLON_COMMAND_SYSTEM_H
#define EIDOLON_COMMAND_SYSTEM_H

#include "cluster-sim/command/cluster/cluster.h"

/* Bring it if the world has none, with progress. It may be interrupted, and called again.
 * FAILED: said, with what to do. */
MUST_CHECK enum outcome system_bring(const struct cluster *cluster);

/* Add the files of a tar, the descriptor of which may stand anywhere, to the world's system, in place of
 * those of the same name. `what`: the command, for messages. FAILED: said. */
MUST_CHECK enum outcome system_add(const struct cluster *cluster, const char *what, int tar);

/* Ask the world for the code of its nodes' release, in place of the older one that it runs: programs go
 * on. Says how it ended; a world that keeps the older code goes on with it, and that is no failure. */
MUST_CHECK enum outcome system_renew(const struct cluster *cluster);

#endif

/* `eidolon history`: the moments of a cluster's world, listed, kept and dropped. Whatever fails is
 * said. */
#ifndef EIDOLON_COMMAND_PAST_HISTORY_H
#define EIDOLON_COMMAND_PAST_HISTORY_H

#include "cluster-sim/command/state/cluster.h"
#include "cluster-sim/command/verbs/history/past.h"

/* Behind `start`. Nodes keep the first moment after ten minutes; a Linux system has files to lose
 * before that, so one without any gets it now. What hinders that is passed over. */
void history_begin(const struct cluster *cluster);

/* Keep the present before the command `what`, which continues in any case. Prints the restore
 * point's number and returns it, or prints why there is none and returns 0. */
unsigned history_keep_undo(const struct cluster *cluster, const char *what);

/* The moment that a user means by `text` (past_find), for the command `what`. USAGE: that names
 * none. NOT_FOUND: there is no such one. */
MUST_CHECK enum outcome history_find(const struct cluster *cluster, const char *what,
                                     const char *text, struct restore_point *point);

#endif

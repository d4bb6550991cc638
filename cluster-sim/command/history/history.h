/* `eidolon history`: lists, creates and deletes restore points. Every failure is reported. */
#ifndef EIDOLON_COMMAND_PAST_HISTORY_H
#define EIDOLON_COMMAND_PAST_HISTORY_H

#include "cluster-sim/command/history/past.h"
#include "cluster-sim/command/state/cluster.h"

/* After `start`: create a restore point if a Linux world has none. Nodes take the first only after
 * ten minutes, and files can be lost before that. Failures are ignored. */
void history_begin(const struct cluster *cluster);

/* Create a restore point before the command `what`, which continues in any case. Prints and returns
 * its number, or prints why there is none and returns 0. */
unsigned history_keep_undo(const struct cluster *cluster, const char *what);

/* The same before an upgrade. The nodes know only that it is an undo point, so DIR notes it. */
void history_keep_upgrade_undo(const struct cluster *cluster);
bool history_is_upgrade_undo(uint64_t number);

/* Find the restore point that `text` selects (past_find), for the command `what`. USAGE: invalid
 * syntax. NOT_FOUND: no match. */
MUST_CHECK enum outcome history_find(const struct cluster *cluster, const char *what,
                                     const char *text, struct restore_point *point);

#endif

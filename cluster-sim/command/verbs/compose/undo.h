/* The restore points that `up` and `down --volumes` keep first. They are named `compose-N`. */
#ifndef EIDOLON_COMMAND_VERBS_COMPOSE_UNDO_H
#define EIDOLON_COMMAND_VERBS_COMPOSE_UNDO_H

#include "cluster-sim/command/state/cluster.h"
#include "cluster-sim/command/verbs/history/past.h"

struct undo {
    char name[MOMENT_NAME_BYTES];    /* before this change; empty: nothing changes */
    char working[MOMENT_NAME_BYTES]; /* before the first of the updates that have failed since the
                                      * last success; empty: there is none, or it was dropped */
};

/* Takes a restore point if `changes`, and drops the oldest beyond COMPOSE_RESTORE_POINTS except
 * `working`, which the world has named. Failures are reported. */
MUST_CHECK enum outcome undo_prepare(const struct cluster *cluster, const char *what, bool changes,
                                     const char *working, struct undo *undo);
/* Prints the commands that go back. */
void undo_advise(const struct cluster *cluster, const struct undo *undo);

#endif

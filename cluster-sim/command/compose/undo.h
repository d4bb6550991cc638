/* The restore points that `up` and `down --volumes` keep first. Like those of `upgrade` they have no
 * name, so they expire, and do not hold replaced images for ever. */
#ifndef EIDOLON_COMMAND_COMPOSE_UNDO_H
#define EIDOLON_COMMAND_COMPOSE_UNDO_H

#include "cluster-sim/command/state/cluster.h"

enum { UNDO_MARK_BYTES = 64 };

struct undo {
    unsigned number;     /* before this change; 0: nothing changes */
    unsigned working;    /* before the first of the updates that have failed since the last success;
                       * 0: there is none, or it has expired */
    uint64_t working_ms; /* its time */
    char mark[UNDO_MARK_BYTES]; /* of the older one, for the world to remember; or empty */
};

/* Takes a restore point if `changes`. `mark`: what the world remembers. Failures are reported. */
MUST_CHECK enum outcome undo_prepare(const struct cluster *cluster, const char *what, bool changes,
                                     const char *mark, struct undo *undo);
/* Prints the commands that go back. */
void undo_advise(const struct cluster *cluster, const struct undo *undo);

#endif

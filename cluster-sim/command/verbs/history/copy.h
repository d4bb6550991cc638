/* A cluster that is made of a moment of another one, which runs on and stays as it is.
 * Works in the folder of that other one. Whatever fails is said. */
#ifndef EIDOLON_COMMAND_PAST_COPY_H
#define EIDOLON_COMMAND_PAST_COPY_H

#include <sys/types.h>

#include "cluster-sim/command/state/cluster.h"
#include "cluster-sim/command/verbs/backup/backup.h"
#include "cluster-sim/command/verbs/history/past.h"

/* `restore DIR NEW --at`: a clone with keys of its own, all or nothing. Of `options` the new
 * folder and the place of its nodes count. DEGRADED: it is made, but some pages are lost. */
MUST_CHECK enum outcome copy_clone(struct cluster *cluster, const struct restore_point *point,
                                   const struct restore_options *options);

/* A copy that is only read: one node on this machine, in DIR/moment-copy, which reaches nothing
 * outside and in which the programs of then stand still (ABI_HISTORY_STILL). A cluster has one at a
 * time; who wants another one waits. A process of its own removes it when the command has ended,
 * however it did. */
struct copy {
    struct cluster cluster;
    pid_t remover;
    pid_t server;  /* of its disk (copy_disk.h) */
    unsigned node; /* whose disk lies below; begins as 0 */
    bool is_whole; /* set by its user: it gets a disk of its own, with blocks from any disk */
    bool has_loss; /* ... and zeros in place of those that no disk has */
    int alive;     /* while this descriptor is open, the remover waits */
    /* Set by its user: the world gets so much more memory, if its disk can grow. */
    unsigned extra_mib;
};

/* Make and start it, on the next node's disk that has the restore point. Close it whatever this returns. */
MUST_CHECK enum outcome copy_open(struct copy *copy, struct cluster *cluster,
                                  const struct restore_point *point);
/* Has its node failed to read something from the disk below? */
MUST_CHECK bool copy_met_damage(const struct copy *copy, const struct cluster *cluster);
/* Does a later node's disk have the restore point? */
MUST_CHECK bool copy_has_next_disk(const struct copy *copy, const struct cluster *cluster,
                                   const struct restore_point *point);
/* Returns when it is gone. */
void copy_close(struct copy *copy);

/* Work in the folder of that cluster from now on: the copy's, or the other one's. */
MUST_CHECK enum outcome copy_turn_to(const struct cluster *cluster);

#endif

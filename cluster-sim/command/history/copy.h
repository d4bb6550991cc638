/* Creates a cluster from a restore point of another, which keeps running unchanged. Works in the
 * original's directory. Every failure is reported. */
#ifndef EIDOLON_COMMAND_PAST_COPY_H
#define EIDOLON_COMMAND_PAST_COPY_H

#include <sys/types.h>

#include "cluster-sim/command/history/past.h"
#include "cluster-sim/command/history/restore_options.h"
#include "cluster-sim/command/state/cluster.h"

/* `restore DIR NEW --at`: atomically create a clone with its own keys. Uses only the directory and
 * the placement in `options`. DEGRADED: it is created, but some pages are lost. */
MUST_CHECK enum outcome copy_clone(struct cluster *cluster, const struct restore_point *point,
                                   const struct restore_options *options);

/* A temporary copy for reading: one isolated local node in COPY_DIRECTORY, whose programs are
 * paused (ABI_HISTORY_STILL). A cluster has one at a time; other commands wait. A separate process
 * removes it when the command ends, even by a kill. */
struct copy {
    struct cluster cluster;
    pid_t remover;
    pid_t server;  /* of its disk (copy_disk.h) */
    unsigned node; /* whose disk backs the overlay; initially 0 */
    bool is_whole; /* set by its user: it gets a disk of its own, with blocks from any disk */
    bool has_loss; /* ... and zeros in place of those that no disk has */
    int alive;     /* while this descriptor is open, the remover waits */
    /* Set by the caller: additional memory for the world, if its disk can grow. */
    unsigned extra_mib;
};

/* Create and start it, on the next disk that has the restore point. Close it in any case. */
MUST_CHECK enum outcome copy_open(struct copy *copy, struct cluster *cluster,
                                  const struct restore_point *point);
/* Has its node failed to read something from the disk below? */
MUST_CHECK bool copy_met_damage(const struct copy *copy, const struct cluster *cluster);
/* Does a later node's disk have the restore point? */
MUST_CHECK bool copy_has_next_disk(const struct copy *copy, const struct cluster *cluster,
                                   const struct restore_point *point);
/* Returns when it is gone. */
void copy_close(struct copy *copy);

/* Change to the directory of `cluster`: the copy or the original. */
MUST_CHECK enum outcome copy_turn_to(const struct cluster *cluster);

struct boot_config;
struct create_options;

/* Set the sizes, timers and kind of world of a cluster that is to resume the world of `from`. */
void copy_inherit_options(struct create_options *options, const struct cluster *from,
                          const struct boot_config *boot);

#endif

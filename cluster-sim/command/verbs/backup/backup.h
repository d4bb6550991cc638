/* `eidolon backup` and `eidolon restore`: a cluster's world in one file (backup_content.h), and a
 * cluster that goes on from there. */
#ifndef EIDOLON_COMMAND_BACKUP_H
#define EIDOLON_COMMAND_BACKUP_H

#include <stdbool.h>

#include "cluster-sim/command/state/cluster.h"
#include "cluster-sim/command/verbs/history/past.h"

/* Write `file`, which must not exist, all or nothing. The world is that of the end of an epoch which
 * has all that was committed when the command began; it runs on meanwhile, as do all nodes.
 * With a `moment` it is the world of then. `passphrase_file` NULL: ask. Whatever fails is said.
 * `-` is standard output. DEGRADED: it is written, but lacks something that no disk has. */
MUST_CHECK enum outcome backup_cluster(struct cluster *cluster, const char *file,
                                       const char *passphrase_file,
                                       const struct past_moment *moment);

struct restore_options {
    const char *file;
    const char *directory;       /* the new cluster's */
    const char *passphrase_file; /* NULL: ask */
    bool clone;                  /* the first one runs on: other keys for ssh */
    bool folder_only;            /* the first one runs on its hosts, and has lost its folder */
    unsigned accel;              /* enum accel */
    struct hosts hosts;          /* count 0: all nodes on this machine */
};

/* Make a cluster, all or nothing, whose world goes on from the moment of the backup. It has as many
 * nodes as there are hosts, or as the first one had. With `folder_only` as restore_folder.h says. */
MUST_CHECK enum outcome restore_cluster(const struct restore_options *options);

#endif

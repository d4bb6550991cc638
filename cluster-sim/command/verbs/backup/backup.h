/* `eidolon backup` and `eidolon restore`: a cluster's world in one file (backup_content.h), and a
 * cluster that goes on from there. */
#ifndef EIDOLON_COMMAND_BACKUP_H
#define EIDOLON_COMMAND_BACKUP_H

#include <stdbool.h>

#include "cluster-sim/command/base/arguments.h"
#include "cluster-sim/command/state/cluster.h"
#include "cluster-sim/command/verbs/history/past.h"

struct restore_options {
    const char *file;
    const char *directory;       /* the new cluster's */
    const char *passphrase_file; /* NULL: ask */
    bool clone;                  /* the first one runs on: other keys for ssh */
    bool directory_only;         /* the first one runs on its hosts, and has lost its folder */
    unsigned accel;              /* enum accel */
    struct hosts hosts;          /* count 0: all nodes on this machine */
};

/* Make a cluster, all or nothing, whose world goes on from the moment of the backup. It has as many
 * nodes as there are hosts, or as the first one had. With `directory_only` as restore_directory.h says. */
MUST_CHECK enum outcome restore_cluster(const struct restore_options *options);

extern const struct command_option passphrase_file_option;

#endif

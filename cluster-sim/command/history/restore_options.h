/* The options of `eidolon restore`, whether it reads a backup or a restore point. */
#ifndef EIDOLON_COMMAND_HISTORY_RESTORE_OPTIONS_H
#define EIDOLON_COMMAND_HISTORY_RESTORE_OPTIONS_H

#include <stdbool.h>

#include "cluster-sim/command/base/outcome.h"
#include "cluster-sim/command/state/hosts.h"

struct backup_input;

struct restore_options {
    const char *file;
    const char *id;              /* of a backup in the repository `file`; NULL: its newest */
    const char *at;              /* the time or restore point; NULL: none */
    const char *directory;       /* the new cluster's */
    const char *passphrase_file; /* NULL: ask */
    bool clone;                  /* the original still runs: generate new ssh keys */
    bool online;                 /* its first start takes a clone online */
    bool directory_only;         /* only rebuild DIR for a cluster that runs on hosts */
    const char *current_host;    /* with that: it has the roster; NULL: the backup's hosts have */
    unsigned accel;              /* enum accel */
    struct hosts hosts;          /* count 0: all nodes on this machine */
    /* For a take-over: it sees the opened backup, and may refuse it. `id` then names a cluster, whose
     * newest backup is taken. A trial does all the work, and leaves no directory. */
    enum outcome (*inspect)(const struct backup_input *input);
    bool is_trial;
    bool (*await_file)(const char *name); /* for a copy of a far end: far_fetch_again */
};

#endif

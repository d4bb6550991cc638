/* `get --at`: one thing of a moment. The present stays as it is.
 *
 * Files of a Linux world come to this machine straight from the disks, and so do those of a world
 * that cannot run. Otherwise a copy of the world of then serves it (copy.h). With `--to` it comes
 * into the present world, under a name that is free there or has an empty folder:
 *
 *   files     by the system's own `tar`, with owners, rights, times and links
 *   objects   any, with all that hangs from it. `root` and names of sessions are the present's. In
 *             a world of an earlier release, which has no system, as a renewal brings them over
 *             (legacy/migration_objects.h) */
#ifndef EIDOLON_COMMAND_VERBS_HISTORY_ITEM_H
#define EIDOLON_COMMAND_VERBS_HISTORY_ITEM_H

#include "cluster-sim/command/base/arguments.h"
#include "cluster-sim/command/state/cluster.h"

struct item_transfer;

/* Copies an object of a MicroPython world (legacy/item_object.h). */
typedef enum outcome item_carrier(const struct item_transfer *transfer);

/* The command `get`, with `--at` and without. */
MUST_CHECK enum outcome item_recover(struct cluster *cluster, const struct arguments *arguments,
                                 item_carrier *carry_object);

/* A thing on its way. Paths are as transfer_name gives them, and not empty. */
struct item_transfer {
    const struct cluster *then, *now;
    const char *from, *to;
    bool is_absolute; /* `from` means the system's folder, where an object has that name, too */
    bool is_aside;    /* the caller removes what has come to `to` if it fails */
};

/* These begin in the folder of `then`. Whatever fails is said.
 * *is_left: the world's Python has no part in it, and nothing was done. */
MUST_CHECK enum outcome item_carry_python(const struct item_transfer *transfer, bool *is_left);
MUST_CHECK enum outcome item_carry_files(const struct item_transfer *transfer);
#endif

/* `get --at`: recovers one file, directory or object from a restore point, without a rewind.
 *
 * Files of a Linux world come to this machine straight from the disks, and so do those of a world
 * that cannot run. Otherwise a temporary copy of the old world serves the item (copy.h). With
 * `--to` it goes into the running world, at a path that is unused or an empty directory:
 *
 * - Files are copied by the world's own `tar`, with owners, permissions, times and links.
 * - An object comes with all that it refers to, but sees the current `root` and session variables.
 *   In a MicroPython world it is copied as in a migration (legacy/migration_objects.h). */
#ifndef EIDOLON_COMMAND_HISTORY_ITEM_H
#define EIDOLON_COMMAND_HISTORY_ITEM_H

#include "cluster-sim/command/base/arguments.h"
#include "cluster-sim/command/state/cluster.h"

struct item_transfer;

/* Copies an object of a MicroPython world (legacy/item_object.h). */
typedef enum outcome item_carrier(const struct item_transfer *transfer);

/* The command `get`, with `--at` and without. */
MUST_CHECK enum outcome item_recover(struct cluster *cluster, const struct arguments *arguments,
                                     item_carrier *carry_object);

/* A copy from the old world to the running one. Paths are from transfer_name, and not empty. */
struct item_transfer {
    const struct cluster *then, *now;
    const char *from, *to;
    bool is_absolute; /* `from` means the Linux directory, not an object of that name */
    bool is_aside;    /* the caller removes `to` after a failure */
};

/* Call these in the directory of `then`. Every failure is reported.
 * *is_left: the item does not involve the world's Python, and nothing was done. */
MUST_CHECK enum outcome item_carry_python(const struct item_transfer *transfer, bool *is_left);
MUST_CHECK enum outcome item_carry_files(const struct item_transfer *transfer);
#endif

/* `get --at`: recovers one file, directory or object from a restore point, without a rewind.
 *
 * Files of a Linux world come straight from the disks. A temporary copy of the old world (copy.h)
 * runs only for objects, or to learn whether there are any. With `--to` the item goes into the
 * running world, at a path that is unused or an empty directory:
 *
 * - Files keep their owners, permissions, times, links and extended attributes.
 * - An object comes with all that it refers to, but sees the current `root` and session variables.
 */
#ifndef EIDOLON_COMMAND_HISTORY_ITEM_H
#define EIDOLON_COMMAND_HISTORY_ITEM_H

#include "cluster-sim/command/base/arguments.h"
#include "cluster-sim/command/state/cluster.h"

struct salvage;

/* A copy from the old world to the running one. Paths are from transfer_name, and not empty. */
struct item_transfer {
    const struct cluster *then, *now;
    const char *from, *to;
    const struct arguments *arguments; /* for `--discard` */
    bool is_absolute;      /* `from` means the Linux directory, not an object of that name */
    struct salvage *files; /* has the restore point; gets the count of damaged files */
};

/* Every failure of these is reported. */

/* `get` from a cluster, with or without `--at`. */
MUST_CHECK enum outcome item_run_get(struct cluster *cluster, const struct arguments *arguments);

/* Call it in the directory of `then`. *is_left: the item has no objects, and nothing was done. */
MUST_CHECK enum outcome item_carry_python(const struct item_transfer *transfer, bool *is_left);

#endif

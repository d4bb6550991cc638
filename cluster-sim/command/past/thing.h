/* `get --at`: one thing of a moment. The present stays as it is.
 *
 * A copy of the world of then serves it (copy.h), so that the command knows nothing of a world's
 * inside. It comes to this machine as by `get`; with `--to` into the present world, under a name
 * that is free there or has an empty folder:
 *
 *   of a Linux system   by that system's own `tar`, with owners, rights, times and links
 *   of Python           any object, with all that hangs from it, as a renewal brings it over
 *                       (keep/renewal_objects.h). `root` and names of sessions are the present's */
#ifndef EIDOLON_COMMAND_PAST_THING_H
#define EIDOLON_COMMAND_PAST_THING_H

#include "cluster-sim/command/cluster/cluster.h"
#include "cluster-sim/command/system/arguments.h"

/* The command `get`, with `--at` and without. */
MUST_CHECK enum outcome thing_get(struct cluster *cluster, const struct arguments *arguments);

/* A thing on its way. Paths are as transfer_name gives them, and not empty. */
struct thing_way {
    const struct cluster *then, *now;
    const char *from, *to;
};

/* The two kinds of world. They begin in the folder of `then`. Whatever fails is said. */
MUST_CHECK enum outcome thing_carry_files(const struct thing_way *way);
MUST_CHECK enum outcome thing_carry_object(const struct thing_way *way);

#endif

/* The cluster of one node in which a world is born, with the processor and the memory of the cluster
 * that it is meant for. It stands in that one's folder, in which all this works, until the world is read. */
#ifndef EIDOLON_COMMAND_ROOTFS_BOOT_BOOTSTRAP_H
#define EIDOLON_COMMAND_ROOTFS_BOOT_BOOTSTRAP_H

#include "cluster-sim/command/nodes/create.h"
#include "cluster-sim/command/nodes/world_source.h"

enum bootstrap_kind {
    BOOTSTRAP_MARKED, /* the tar has marks, so nothing of it runs */
    BOOTSTRAP_READY, /* its Python starts ahead. This cradle's own world is born in one with marks */
};

/* A world gets the tar `options->system` and `options->settings`. *world: as it stands then; close it,
 * also after a failure.
 * Returns 0 or an errno value; ECANCELED: said. */
MUST_CHECK int bootstrap_boot(const struct cluster *cluster, const struct create_options *options,
                              enum bootstrap_kind kind, struct world_source *world);

/* Whatever is left of it. `error` is returned, unless it is 0 and this fails. */
MUST_CHECK int bootstrap_remove(const struct cluster *cluster, int error);

#endif

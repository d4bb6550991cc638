/* The bootstrap cluster: a temporary node for a world's first boot, with the CPU and memory of the
 * target cluster. It lives in the target's directory, which must be the working directory. */
#ifndef EIDOLON_COMMAND_ROOTFS_BOOT_BOOTSTRAP_H
#define EIDOLON_COMMAND_ROOTFS_BOOT_BOOTSTRAP_H

#include "cluster-sim/command/nodes/create.h"
#include "cluster-sim/command/nodes/world_source.h"

enum bootstrap_kind {
    BOOTSTRAP_MARKED, /* the tar has marks (system_marks.h), so none of it runs */
    BOOTSTRAP_READY,  /* Python is started; this world itself comes from a marked boot */
};

/* Boot a world with the tar `options->system` and `options->settings`, and open the result as
 * *world; close that even after a failure. Returns 0 or an errno value; ECANCELED: reported. */
MUST_CHECK int bootstrap_boot(const struct cluster *cluster, const struct create_options *options,
                              enum bootstrap_kind kind, struct world_source *world);

/* Remove the bootstrap cluster. Returns `error`, unless that is 0 and the removal fails. */
MUST_CHECK int bootstrap_remove(const struct cluster *cluster, int error);

#endif

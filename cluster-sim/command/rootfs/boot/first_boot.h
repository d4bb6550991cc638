/* Boots a world during `create`, so that it has its root file system at the first `start`.
 *
 * The world boots in a bootstrap cluster (bootstrap.h) and unpacks a tar with placeholders for
 * content (system_marks.h). It is then written to the initial disks, like a restored one. The small
 * system is booted once and cached (ready.h). */
#ifndef EIDOLON_COMMAND_ROOTFS_BOOT_FIRST_BOOT_H
#define EIDOLON_COMMAND_ROOTFS_BOOT_FIRST_BOOT_H

#include "cluster-sim/command/nodes/create.h"

/* False if the kernel is not the command's own, or this machine has no QEMU. Then `start` uploads
 * the root file system. */
bool first_boot_is_possible(void);

/* The hooks for create_cluster. `options` is borrowed until the cluster is created. */
struct create_heritage first_boot_heritage(const struct create_options *options);

#endif

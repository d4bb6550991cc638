/* A world that has its system when its cluster starts for the first time.
 *
 * While `create` fills the folder of a new cluster, the world is born in it (bootstrap.h) and takes the
 * system's names and marks (system_marks.h). Then it goes onto the first disks, as a restored one does.
 * The small system is born once for many clusters (ready.h). */
#ifndef EIDOLON_COMMAND_ROOTFS_BOOT_FIRST_BOOT_H
#define EIDOLON_COMMAND_ROOTFS_BOOT_FIRST_BOOT_H

#include "cluster-sim/command/nodes/create.h"

/* False: the world takes its system when it starts. So it is with another kernel than the command's
 * own, and where this machine has no QEMU. */
bool first_boot_is_possible(void);

/* Of the cluster that these options make; borrowed while it is made. */
struct create_heritage first_boot_heritage(const struct create_options *options);

#endif

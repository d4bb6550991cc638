/* Sends the root file system from the cluster's directory to a world that has none. */
#ifndef EIDOLON_COMMAND_ROOTFS_UPLOAD_H
#define EIDOLON_COMMAND_ROOTFS_UPLOAD_H

#include "cluster-sim/command/state/cluster.h"

/* Upload it if needed, with progress; safe to repeat after an interruption. If the directory has
 * none, the world gets the small system. FAILED: reported. */
MUST_CHECK enum outcome rootfs_upload(const struct cluster *cluster);

#endif

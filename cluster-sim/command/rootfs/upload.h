/* Sends the root file system from the cluster's directory to a world that has none. */
#ifndef EIDOLON_COMMAND_ROOTFS_UPLOAD_H
#define EIDOLON_COMMAND_ROOTFS_UPLOAD_H

#include "cluster-sim/command/state/cluster.h"

/* Bring it if the world has none, with progress. It may be interrupted, and called again.
 * A cluster that was made without `--system` gets the command's own, if its folder has none.
 * FAILED: said, with what to do. */
MUST_CHECK enum outcome rootfs_upload(const struct cluster *cluster);

#endif

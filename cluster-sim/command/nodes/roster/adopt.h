/* Brings a cluster's directory, and its background process, in line with a committed roster.
 *
 * The roster is first stored as DIR/roster.next, and becomes DIR/roster when all is done. Each step
 * can be repeated, and the next command finishes an adoption that was interrupted.
 *
 * A number has a new holder if its MAC address changes; a new key alone keeps the disk. A new local
 * holder gets a blank disk: its predecessor is ended, and that disk becomes REMOVED_DISK_FILE. The
 * directory and the QEMU of a node that is only removed are left to the caller. */
#ifndef EIDOLON_COMMAND_NODES_ROSTER_ADOPT_H
#define EIDOLON_COMMAND_NODES_ROSTER_ADOPT_H

#include "cluster-sim/command/state/cluster.h"
#include "include/disk/roster.h"

/* Adopt `roster`, whose authority the caller has checked, and update *cluster. An earlier one than
 * DIR's is ignored; the same one writes all files again. DIR needs `cluster`, ssh/owner and one
 * nodeN/boot.conf. Takes cluster_lock, unless the caller has it. FAILED: reported. */
MUST_CHECK enum outcome roster_adopt(struct cluster *cluster, const struct roster *roster);

/* Finish an interrupted adoption, if there is one. */
MUST_CHECK enum outcome roster_adopt_resume(struct cluster *cluster);

#endif

/* `eidolon world reboot --cold`: a fresh Linux layer gets the files of the old one.
 *
 * | step                                  | if the command ends here, the next one finds          |
 * |---------------------------------------|-------------------------------------------------------|
 * | 1. halt the system, if it answers     | a running world: it starts over                       |
 * | 2. suspend the world, unless crashed  | a stopped world with files: from 3                    |
 * | 3. keep an undo point, and the marker | the same                                              |
 * | 4. read all files of the marker       | the same                                              |
 * | 5. reset the world, and send them     | the marker, and a world without files: from 4         |
 * | 6. carry Python's objects over        | a world that names the marker's undo point: from 6    |
 * | 7. drop the marker                    |                                                       |
 *
 * A stopped world sends nothing, on any node, so the marker (nodes/cold_marker.h) has every
 * acknowledged write. After a failure before step 5 the old world resumes. */
#ifndef EIDOLON_COMMAND_HISTORY_COLD_REBOOT_H
#define EIDOLON_COMMAND_HISTORY_COLD_REBOOT_H

#include "cluster-sim/command/rootfs/kept_paths.h"
#include "cluster-sim/command/state/cluster.h"

/* For a Linux world; `at_once`: without step 1. After OK its system is booting, and *has_loss says
 * that files or objects were reported as damaged. Every failure is reported. */
MUST_CHECK enum outcome cold_reboot(struct cluster *cluster, bool at_once, bool *has_loss);

/* The same without step 1, for `rewind --keep`: only the `kept` paths come from the old world, and
 * all other files and Python's objects from the restore point `target`. *undo: the old world. */
MUST_CHECK enum outcome cold_reboot_into_past(struct cluster *cluster, unsigned target,
                                              const struct kept_paths *kept, bool *has_loss,
                                              unsigned *undo);

#endif

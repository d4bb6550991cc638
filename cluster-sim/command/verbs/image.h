/* `eidolon image DIR NODE --iso FILE`: a medium that boots one node on a machine of its own, by
 * BIOS and by UEFI, made by GRUB's own tools.
 *
 * It holds the kernel that the node would start with now, and its boot configuration: the cluster's
 * keys. So the file is for its owner alone, and is there as a whole or not at all. */
#ifndef EIDOLON_COMMAND_IMAGE_H
#define EIDOLON_COMMAND_IMAGE_H

#include "cluster-sim/command/state/cluster.h"

/* `file` as the caller meant it; a file of that name is replaced. FAILED: said. */
MUST_CHECK enum outcome image_write_iso(const struct cluster *cluster, unsigned node,
                                        const char *file);

#endif

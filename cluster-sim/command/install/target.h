/* Decides whether a node may be installed on a machine, and on which disk. Changes nothing. */
#ifndef EIDOLON_COMMAND_INSTALL_TARGET_H
#define EIDOLON_COMMAND_INSTALL_TARGET_H

#include "cluster-sim/command/install/installer_client.h"
#include "cluster-sim/command/nodes/status/status.h"

/* The disk that `serial` (--disk) or `erase` (--erase) names; if both are NULL, the only blank one.
 * A disk with data needs `erase`. USAGE, FAILED: reported, with the list of disks. */
MUST_CHECK enum outcome target_choose_disk(const struct installer_machine *machine,
                                           const char *serial, const char *erase,
                                           const struct disk_info **disk);

/* `node` 0: any node of the cluster. */
bool target_holds_node(const struct disk_info *disk, const struct cluster *cluster, unsigned node);

/* FAILED, reported: the RAM, the processor or `disk` is unfit, or another disk has this node. */
MUST_CHECK enum outcome target_check(const struct installer_machine *machine,
                                     const struct disk_info *disk, const struct cluster *cluster,
                                     unsigned node);

/* Warn of each running node whose processor has other features. */
void target_compare_processors(const struct installer_machine *machine,
                               const struct cluster *cluster, const struct cluster_status *status);

#endif

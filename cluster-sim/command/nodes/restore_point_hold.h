/* Protects the restore point that this command reads (include/agent/management.h, `moments hold`).
 * A process has one hold at a time. Nodes that are down are passed over. If the command is killed,
 * the hold expires, and a temporary restore point ages like a scheduled one. Prints nothing. */
#ifndef EIDOLON_COMMAND_NODES_RESTORE_POINT_HOLD_H
#define EIDOLON_COMMAND_NODES_RESTORE_POINT_HOLD_H

#include <stdint.h>

#include "cluster-sim/command/state/cluster.h"

/* Hold `number`; holds of the same one nest. Works in the cluster's directory. */
void restore_point_hold_begin(const struct cluster *cluster, uint32_t number);

/* Keep the present as a temporary restore point, hold it, and return its number. 0: it cannot be
 * kept. Works in the cluster's directory. */
MUST_CHECK uint32_t restore_point_hold_present(const struct cluster *cluster);

/* Call often, from any directory: once a minute it reminds the nodes, which may have restarted. */
void restore_point_hold_renew(void);

/* End the hold, and drop a temporary restore point unless another command reads it. Works in the
 * cluster's directory. */
void restore_point_hold_end(const struct cluster *cluster);

#endif

/* The commands `forward`, `forward list` and `forward remove`.
 *
 * A forward whose local port the user chose is persistent: it stays in DIR/forwards
 * (network/forward_rule.h) until it is removed, and never moves to another port. */
#ifndef EIDOLON_COMMAND_CLUSTER_FORWARD_H
#define EIDOLON_COMMAND_CLUSTER_FORWARD_H

#include "cluster-sim/command/network/forward_rule.h"
#include "cluster-sim/command/state/cluster.h"

/* For `up`: make a forward persistent, on a free local port if `rule` has none, which is then set;
 * and remove one, if it is there. Failures are reported. */
MUST_CHECK enum outcome forward_keep(struct cluster *cluster, struct forward_rule *rule);
MUST_CHECK enum outcome forward_drop(struct cluster *cluster, struct forward_rule *rule);

/* For `start`: open the persistent forwards, and warn of each that stays closed. */
void forward_reopen_all(const struct cluster *cluster);

#endif

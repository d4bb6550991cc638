/* What commands say about a clone's network (enum hosts_reach).
 *
 * In a local cluster the gateway keeps a clone offline (network/gateway.h), and on hosts the nodes
 * do (drivers/net/world_port.h). */
#ifndef EIDOLON_COMMAND_STATE_OFFLINE_H
#define EIDOLON_COMMAND_STATE_OFFLINE_H

#include "cluster-sim/command/state/cluster.h"

/* One line without its newline, in a static buffer. `shown` is the cluster's directory. NULL: the
 * cluster is no clone. */
const char *offline_describe(unsigned reach, const char *shown);

/* Print that line, if there is one, as progress. */
void offline_report(unsigned reach, const char *shown);

/* The same for a clone that has GOES_ONLINE_FILE. */
const char *offline_describe_ending(const char *shown);

/* Has DIR that file, and is the clone still offline? */
bool offline_ends_at_start(const struct cluster *cluster);

#endif

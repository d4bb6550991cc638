/* What commands say about a clone's network (enum hosts_reach).
 *
 * In a local cluster the gateway keeps a clone offline (network/gateway.h), and on hosts the nodes
 * do (drivers/net/world_port.h). */
#ifndef EIDOLON_COMMAND_STATE_OFFLINE_H
#define EIDOLON_COMMAND_STATE_OFFLINE_H

/* One line without its newline, in a static buffer. `shown` is the cluster's directory. NULL: the
 * cluster is no clone. */
const char *offline_describe(unsigned reach, const char *shown);

/* Print that line, if there is one, as progress. */
void offline_report(unsigned reach, const char *shown);

#endif

/* Starts and ends a cluster's background process (background.h). Works in the cluster's
 * directory. */
#ifndef EIDOLON_COMMAND_NETWORK_BACKGROUND_PROCESS_H
#define EIDOLON_COMMAND_NETWORK_BACKGROUND_PROCESS_H

#include <stdbool.h>

#include "cluster-sim/command/state/cluster.h"

/* Start it unless it answers. The caller holds the cluster's lock. FAILED, TIMED_OUT: reported. */
MUST_CHECK enum outcome background_process_start(const struct cluster *cluster);

/* The same, taking the lock if the caller does not hold it. */
MUST_CHECK enum outcome background_process_need(const struct cluster *cluster);

/* Replace it with a new one, which takes over its forwards. */
MUST_CHECK enum outcome background_process_restart(const struct cluster *cluster);

/* For a command that is about to send requests. Agents run nodes without the process, so it is
 * started if necessary. For nodes on this machine `start` does that, and nothing happens here. */
MUST_CHECK enum outcome background_process_prepare(const struct cluster *cluster);

/* End it, if there is one. False: it does not end. */
MUST_CHECK bool background_process_end(void);

/* After a stop: the forwards to the terminal, ssh and the desktop keep their ports. Other forwards
 * and all cuts are dropped from DIR/network; persistent forwards return from DIR/forwards. */
void background_process_keep_ports(void);

/* Have a running process read DIR's members, hosts and keys again; its connections stay.
 * FAILED: reported. */
MUST_CHECK enum outcome background_process_reload(const struct cluster *cluster);

#endif

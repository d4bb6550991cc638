/* A HOST of the command line, which clusters may know under different names. */
#ifndef EIDOLON_COMMAND_FLEET_HOST_NAME_H
#define EIDOLON_COMMAND_FLEET_HOST_NAME_H

#include "cluster-sim/command/state/cluster.h"

/* USAGE, reported: it is not of the form [USER@]HOST. */
MUST_CHECK enum outcome host_name_check(const char *host);

/* The node whose host has this name, or else shares an IPv4 address with it. 0: there is none. */
unsigned host_name_find_node(const struct cluster *cluster, const char *host);

#endif

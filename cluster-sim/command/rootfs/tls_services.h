/* The services that map a TLS library. In a new history they would draw the random numbers of the
 * former one again, and only a restart reseeds them. The world must answer. */
#ifndef EIDOLON_COMMAND_ROOTFS_TLS_SERVICES_H
#define EIDOLON_COMMAND_ROOTFS_TLS_SERVICES_H

#include "cluster-sim/command/state/cluster.h"

/* Name them, and the command that restarts them. Restarts nothing. */
void tls_services_report(const struct cluster *cluster);

/* Restart them, before a clone goes online. One that cannot start is stopped instead.
 * FAILED, reported: one may still run with its old memory. */
MUST_CHECK enum outcome tls_services_restart(const struct cluster *cluster);

/* Once it is online, start those that were stopped. DEGRADED, reported: one fails again. */
MUST_CHECK enum outcome tls_services_start_stopped(const struct cluster *cluster);

#endif

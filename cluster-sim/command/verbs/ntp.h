/* `eidolon ntp`: shows or sets the nodes' time server (state/time_server.h). */
#ifndef EIDOLON_COMMAND_VERBS_NTP_H
#define EIDOLON_COMMAND_VERBS_NTP_H

#include "cluster-sim/command/state/cluster.h"

/* `text` NULL: print it. */
MUST_CHECK enum outcome command_ntp(const struct cluster *cluster, const char *text);

/* Step the world's wall clock to the nodes' time, and print that. */
MUST_CHECK enum outcome command_ntp_step(const struct cluster *cluster);

#endif

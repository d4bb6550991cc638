/* The commands that the background process carries out: `fault`, `capture` and `port`. */
#ifndef EIDOLON_COMMAND_VERBS_NETWORK_H
#define EIDOLON_COMMAND_VERBS_NETWORK_H

#include <stdbool.h>

#include "cluster-sim/command/state/cluster.h"

/* Ends of a cut: node numbers, or 0 for the outside. */
MUST_CHECK enum outcome command_cut(const struct cluster *cluster, unsigned from, unsigned to,
                                    bool one_way);

MUST_CHECK enum outcome command_isolate(const struct cluster *cluster, unsigned node);

MUST_CHECK enum outcome command_heal(const struct cluster *cluster);

MUST_CHECK enum outcome command_capture(const struct cluster *cluster, const char *file);

MUST_CHECK enum outcome command_capture_stop(const struct cluster *cluster);

MUST_CHECK enum outcome command_port(const struct cluster *cluster);

#endif

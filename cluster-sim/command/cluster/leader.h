/* The word `leader` as a NODE. */
#ifndef EIDOLON_COMMAND_CLUSTER_LEADER_H
#define EIDOLON_COMMAND_CLUSTER_LEADER_H

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/state/cluster.h"

/* The node that leads now; waits for an election. NO_QUORUM, reported: there is none. */
MUST_CHECK enum outcome leader_find(const struct cluster *cluster, const char *what,
                                    unsigned *node);

/* Replace each NODE that is `leader` by that node's number, unless a host has this name. Fails as
 * leader_find. */
MUST_CHECK enum outcome leader_replace_words(const struct cluster *cluster,
                                             struct arguments *arguments);

#endif

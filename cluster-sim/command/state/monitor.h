/* A key that may only look at a cluster on hosts, for another account or machine: with its folder
 * `status`, `events` and `log` work, and nothing else does. The agents on the hosts see to that
 * (owner_server.h); this side only says so sooner.
 *
 *   FOLDER/cluster         as in the cluster's own folder; nothing in it is secret
 *   FOLDER/monitor         the key, and by what the nodes are known
 *   DIR/ssh/monitor        the same, where the owner keeps it, to give it again
 *
 * A cluster has one such key. Another one takes its place on each host that hears of it. */
#ifndef EIDOLON_COMMAND_MONITOR_H
#define EIDOLON_COMMAND_MONITOR_H

#include <stdbool.h>
#include <stdint.h>

#include "cluster-sim/command/base/outcome.h"
#include "cluster-sim/command/state/cluster.h"
#include "crypto/identity.h"

#define MONITOR_FILE "monitor"
#define MONITOR_KEPT_FILE "ssh/monitor"

struct monitor_key {
    uint8_t seed[IDENTITY_SEED_BYTES];
    uint8_t identities[COMMAND_NODES_MAX][IDENTITY_PUBLIC_BYTES]; /* of the nodes */
};

/* Is the folder in which we work one for a monitor? */
bool monitor_is_here(void);

/* Read such a file of a cluster of `nodes` nodes. Returns 0 or an errno value. Wipe it. */
MUST_CHECK int monitor_read(const char *path, unsigned nodes, struct monitor_key *key);

/* Write such a file. Returns 0 or an errno value. */
MUST_CHECK int monitor_write(const char *path, unsigned nodes, const struct monitor_key *key);

/* What does not go with such a folder was asked for: say so; returns FAILED. */
MUST_CHECK enum outcome monitor_refuse(const struct cluster *cluster);

#endif

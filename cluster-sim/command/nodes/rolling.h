/* A rolling restart of a running cluster, for `upgrade`, `resize` and `vlan`.
 *
 * A node restarts only when all are healthy; one that is down is started first. The leader comes
 * last, after a switchover, so sessions and connections survive. Progress is derived from the
 * nodes' state alone, so an interrupted change can be run again. */
#ifndef EIDOLON_COMMAND_ROLLING_H
#define EIDOLON_COMMAND_ROLLING_H

#include "cluster-sim/command/nodes/status/status.h"
#include "cluster-sim/command/state/cluster.h"

struct rolling {
    struct cluster *cluster;
    struct cluster_status *status; /* the last one collected */
    const char *verb, *options;    /* of the command that finishes it (operation_step) */
    bool (*is_changed)(const struct rolling *rolling, unsigned node);
    /* Called before a node of a healthy cluster is stopped; may be NULL. Reports failures. */
    enum outcome (*before_stop)(const struct rolling *rolling, unsigned node);
    /* Replaces the stop and the start of a node that runs; may be NULL. Reports failures. */
    enum outcome (*restart)(const struct rolling *rolling, unsigned node);
    /* Called before each start; may be NULL. `planned`: all were healthy at its stop.
     * FAILED: reported. */
    enum outcome (*prepare)(const struct rolling *rolling, unsigned node, bool planned);
    /* Called with each new status; may be NULL. It can give a node a `reason`, so that the wait
     * continues. It fails as rolling_run does. */
    enum outcome (*observe)(struct rolling *rolling, bool is_healthy);

    unsigned starts[COMMAND_NODES_MAX + 1]; /* since the node was last healthy */
    unsigned moves;
    unsigned blamed; /* the node that stayed unhealthy; 0: none */
    char reason[STATUS_REASON_BYTES];
};

/* Claim the operation, defer SIGINT and SIGTERM to between two nodes, and collect `status`.
 * NO_QUORUM: the cluster is stopped; `stopped` is the explanation. FAILED: another change is
 * running, space is short, or hosts are unreachable. All are reported.
 * If `stopped` is NULL, a stopped cluster is accepted. */
MUST_CHECK enum outcome rolling_begin(const struct cluster *cluster, struct cluster_status *status,
                                      const char *verb, const char *stopped);

/* The next unchanged node, the leader last. 0: none is left. */
unsigned rolling_next(const struct rolling *rolling);

/* Run until all nodes are changed and healthy. DEGRADED with `blamed` set: that node is unhealthy.
 * Only the other failures are reported. */
MUST_CHECK enum outcome rolling_run(struct rolling *rolling);

/* Has SIGINT or SIGTERM arrived? For hooks that wait. */
bool rolling_is_interrupted(void);

/* Has `host drain` stopped it? */
bool rolling_is_drained(const struct cluster_status *status, unsigned node);

#endif

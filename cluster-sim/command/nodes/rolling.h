/* A change of all nodes of a running cluster, one after the other, for `upgrade` and `resize`.
 *
 * A node restarts, and the next one only when all are well again. The one that runs the world comes
 * last, after a planned move, so sessions and connections go on. A node that is down is started
 * first. Nothing is remembered but what the nodes are: whatever ends a change, it can be made again. */
#ifndef EIDOLON_COMMAND_ROLLING_H
#define EIDOLON_COMMAND_ROLLING_H

#include "cluster-sim/command/nodes/status.h"
#include "cluster-sim/command/state/cluster.h"

struct rolling {
    struct cluster *cluster;
    struct cluster_status *status; /* as it was seen last */
    const char *verb, *options;    /* of the command that makes it, for messages */
    bool (*is_changed)(const struct rolling *rolling, unsigned node);
    /* Before a node is stopped while all are well; may be NULL. A failure is said. */
    enum outcome (*before_stop)(const struct rolling *rolling, unsigned node);
    /* Before each start of a node. `planned`: all were well when it was stopped. FAILED: said. */
    enum outcome (*prepare)(const struct rolling *rolling, unsigned node, bool planned);

    unsigned starts[COMMAND_NODES_MAX + 1]; /* since the node was last well */
    unsigned moves;
    unsigned blamed; /* the node that did not become well; 0: none */
    char reason[STATUS_REASON_BYTES];
};

/* Be the only such change until the command ends, and let SIGINT and SIGTERM end it between two
 * nodes only. `status` is collected. NO_QUORUM: the cluster is stopped; `stopped` says what that
 * means. FAILED: another one is under way, space is short, or hosts do not answer. All said. */
MUST_CHECK enum outcome rolling_begin(const struct cluster *cluster, struct cluster_status *status,
                                      const char *verb, const char *stopped);

/* The next node that is not changed yet; the host last. 0: all are. */
unsigned rolling_next(const struct rolling *rolling);

/* Until all nodes are changed and well. DEGRADED with `blamed`: that one is not well, and nothing
 * was said. Any other failure is said. */
MUST_CHECK enum outcome rolling_run(struct rolling *rolling);

/* Exclude other upgrades, resizes and cold reboots until the command ends. FAILED: reported. */
MUST_CHECK enum outcome rolling_lock(const struct cluster *cluster);

#endif

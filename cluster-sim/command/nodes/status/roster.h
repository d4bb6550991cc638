/* What a node reports of its roster: the lines `roster`, `member` and `lineage` of
 * include/agent/management.h. */
#ifndef EIDOLON_COMMAND_NODES_STATUS_ROSTER_H
#define EIDOLON_COMMAND_NODES_STATUS_ROSTER_H

#include "cluster-sim/command/state/cluster.h"

struct cluster_status;

struct roster_report {
    bool is_known; /* false: its release has no rosters */
    bool is_removed, is_ready, is_settled;
    uint64_t generation, keys;
    node_set members, spares, leaving; /* as its roster wants them */
    node_set voters;                   /* in its Raft configuration */
    node_set ready;                    /* only a leader knows it of others */
    node_set waiting;                  /* they have all data, and await other newcomers to vote */
    node_set linked;
    bool is_suspended;                           /* `recover` has ended its lineage */
    node_set hears_suspended;                    /* unauthenticated */
    uint64_t generations[COMMAND_NODES_MAX + 1]; /* of those, by node number */
};

/* Parse one line of a node's status. Others, and malformed ones, are ignored. */
void status_roster_take(struct roster_report *report, const char *line);

/* Is the machine of `node` suspended by a `recover`? If it cannot be asked, others may hear it. */
bool status_is_suspended(const struct cluster_status *status, unsigned node);

/* Is `node` one of the leader's `waiting`? */
bool status_awaits_vote(const struct cluster_status *status, unsigned node);

/* Who votes now, by the leader, or else by the most advanced node. Without a roster or such a node:
 * cluster_voters. */
node_set status_voters(const struct cluster *cluster, const struct cluster_status *status);

/* The members that are meant to have no vote now: spares, and voters that a spare has replaced. */
node_set status_spares(const struct cluster *cluster, const struct cluster_status *status);

/* The report with the latest generation; zeros if no node has one. */
const struct roster_report *status_newest_roster(const struct cluster_status *status);

/* Does a node have a later roster than the directory, with other members or roles? */
bool status_members_differ(const struct cluster *cluster, const struct cluster_status *status);

/* Is the leader still changing Raft's configuration to what a roster wants? */
bool status_is_changing(const struct cluster_status *status);

#endif

/* The roster as the group sees it. The leader changes Raft's configuration, one member at a time,
 * until it is what the roster wants.
 *
 * Until group_set_roster is called, all nodes of the boot configuration are wanted as voters.
 * Every function may be called from group_ops, and while the group is stopped. */
#ifndef EIDOLON_CONSENSUS_GROUP_ROSTER_H
#define EIDOLON_CONSENSUS_GROUP_ROSTER_H

#include "include/disk/roster.h"
#include "include/status.h"

struct group;

enum { GROUP_SUSPEND_S_MAX = 3600 };

/* The newest committed roster, which may be ahead of the log; copied. It outlasts group_start.
 * A roster from the log must be set before ops.apply takes its entry. */
void group_set_roster(struct group *group, const struct roster_head *head);

/* Leader: would a majority of the voters be ready without the nodes whose keys `next` removes or
 * replaces? True if there are no such voters. */
MUST_CHECK bool group_keeps_quorum(const struct group *group, const struct roster_head *next);

/* Leader: a roster was submitted at `index`, directly after group_keeps_quorum. The configuration
 * stays as it is until that entry is applied. */
void group_roster_submitted(struct group *group, uint64_t index);

/* The voters of the newest configuration, which may be uncommitted. Until the group has run,
 * those of its checkpoint. Empty on a joiner, and before the first group_start. */
node_set group_voters(const struct group *group);

/* Is this node the only voter? It may have peers all the same. */
bool group_is_sole_voter(const struct group *group);

/* Those that are to vote: the roster's voters, or spares in their place. Only they should lead. */
node_set group_wanted_voters(const struct group *group);

/* Members that are heard, have their image, and have stored the configuration and nearly all of
 * the log. Only a leader knows that of others; any other node reports at most itself. */
node_set group_ready(const struct group *group);

/* The node to which this leader must hand over now, as it is to lose its vote. 0: none. */
unsigned group_successor(const struct group *group);

/* Does the committed configuration have exactly the wanted voters, and no node that is leaving or
 * gone? A member may still be down or catching up: see group_ready. Ask the leader. */
bool group_roster_reached(const struct group *group);

/* The roster's voters that have lost their vote to a spare, and are spares now. That lasts until
 * the next roster, or until a node leads that has restarted since they returned. */
node_set group_replaced_voters(const struct group *group);

/* No spare replaces a voter for `seconds`, at most GROUP_SUSPEND_S_MAX; 0 ends that. Only this node
 * knows it, until it restarts: tell every node. */
void group_suspend_spares(struct group *group, uint32_t seconds);

#endif

/* Which nodes count for what: messages go to all peers, and majorities are of voters.
 *
 * Without a roster every node of the boot configuration counts as a voter, also while it rejoins. */
#ifndef EIDOLON_REPLICATE_NODE_MEMBERS_H
#define EIDOLON_REPLICATE_NODE_MEMBERS_H

#include "include/disk/roster.h"

struct node;

/* The other members, including spares and nodes that are leaving. */
node_set node_peers(const struct node *node);
/* Those and this node. */
node_set node_members(const struct node *node);
/* Those that vote now; the roster's voters while this node has no Raft configuration. */
node_set node_voters(const struct node *node);
/* The size of a majority of them. */
unsigned node_quorum(const struct node *node);
/* Those that vote or are about to, and keep their vote. Only they are given the world. */
node_set node_wanted_voters(const struct node *node);
/* Those that never run the world, and whether this node is one. */
node_set node_witnesses(const struct node *node);
bool node_is_witness(const struct node *node);
/* Is there no other node that could lead, and so give this one its data again? */
bool node_is_sole_voter(const struct node *node);

/* What to assume of a peer that is not linked. One that does not vote counts as it was last, and
 * not at all if it has not been met: nothing waits for it. */
enum absent_voter {
    ABSENT_HAS_NONE,
    ABSENT_AS_LAST_OR_NONE, /* NONE and ALL: if it has not been met since this node started */
    ABSENT_AS_LAST_OR_ALL,
};

/* The capabilities (consensus/release_hello.h) that this node and all peers have. A witness needs
 * only those for storing the world. */
uint32_t node_common_capabilities(const struct node *node, enum absent_voter absent);
/* May the short timers of consensus/timers.h apply? */
bool node_all_are_dedicated(const struct node *node);

/* The roster has replaced `previous`, and the links of former holders have ended: forget them. */
void node_members_changed(struct node *node, const struct roster_head *previous);

#endif

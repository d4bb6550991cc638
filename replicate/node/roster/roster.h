/* The roster of a running node (include/disk/roster.h).
 *
 * 1. Only committed rosters are adopted: from the boot module, the disk, the log, a link or a
 *    broadcast. The newest counts.
 * 2. A node that takes part has its roster on disk before it uses it. Any other node keeps it in
 *    RAM, and leaves its disk alone.
 * 3. On each lane, a roster precedes everything that the node sends after adopting it.
 * 4. A generation is committed once: a leader has applied all earlier entries, and has at most one
 *    roster in flight.
 * 5. A node whose key the roster lacks halts, and writes nothing more. */
#ifndef EIDOLON_REPLICATE_NODE_ROSTER_H
#define EIDOLON_REPLICATE_NODE_ROSTER_H

#include "consensus/group_entry.h"
#include "consensus/peers.h"
#include "include/disk/roster.h"

struct node;
struct node_answer;

struct node_roster {
    struct roster_head head;    /* the one in use; valid from node_create on */
    bool is_removed;            /* it lacks this node's key */
    struct roster_state *state; /* private.h */
};

/* --- roster.c: the start, and adoption --- */

/* Begin at generation 0. NO_MEMORY. */
MUST_CHECK enum status node_roster_create(struct node *node);
/* Before the store is opened: use the newer of the disk's roster and the boot module's. */
void node_roster_load(struct node *node);
/* After that: does the superblock promise a roster that is lost, and that nothing can replace? */
bool node_roster_is_lost(const struct node *node);
/* Before the group starts: write both copies again, which also repairs them. */
void node_roster_save(struct node *node);
/* An aligned disk block, for any synchronous read or write. Borrowed until the next call here. */
uint8_t *node_roster_scratch(const struct node *node);
/* Also for a node that takes no part. */
void node_roster_tick(struct node *node);
uint64_t node_roster_deadline_ns(const struct node *node);

/* --- peers.c: links and broadcasts --- */

/* Before anything else is sent on the lane. */
void node_roster_peer_up(struct node *node, unsigned peer, unsigned lane);
/* NODE_MESSAGE_ROSTER. INVALID, CORRUPT, REFUSED: the lane must end. */
MUST_CHECK enum status node_roster_message(struct node *node, unsigned peer,
                                           const struct peers_message *message);

/* --- log.c: the leader's checks, and the log entry --- */

/* Submit the proposal if it waits. Call before world_tick, which may begin the next epoch. */
void node_roster_submit_tick(struct node *node);
/* A committed entry of GROUP_ROSTER_WORLD. CORRUPT: it does not decrypt. INVALID: it is refused. */
MUST_CHECK enum status node_roster_apply(struct node *node, const struct group_entry *entry,
                                         const uint8_t *body);

/* --- management.c (include/agent/management.h) --- */

/* `arguments`: what follows `roster `. */
void node_roster_command(struct node *node, const struct node_answer *answer,
                         const char *arguments);
void node_roster_report(const struct node *node, const struct node_answer *answer);

#endif

/* A node whose world cannot continue without a lost block (repair.h). A part of struct node.
 *
 * It keeps voting, changes nothing, and continues when the block can be read. As the leader it has
 * the condition `world-blocked`, and takes a rewind:
 *
 * - If it runs the world, that is an ordinary one, with an undo point.
 * - If it cannot load its checkpoint or apply its log, it *skips* the committed epochs, so that it
 *   can lead and append the rewind. Its image then counts as missing, and is never saved. If no
 *   rewind follows, it restarts, with its log as it was.
 *
 * A blocked follower takes the leader's checkpoint, or rejoins. */
#ifndef EIDOLON_REPLICATE_NODE_BLOCKED_H
#define EIDOLON_REPLICATE_NODE_BLOCKED_H

#include <stdbool.h>
#include <stdint.h>

struct group_entry;
struct node;

struct node_blocked {
    bool is_blocked;
    bool is_stuck; /* it cannot load or apply, and the group knows */
    uint32_t page;
    uint64_t look_ns;
    bool skips;
    uint64_t skipped_epoch; /* the last one */
    uint64_t asked_ns;      /* when the rewind was last requested */
};

/* `page`, or a map node above it, is lost and required. Callable while an entry is applied. */
void node_blocked_by(struct node *node, uint32_t page);
/* The image is being replaced. */
void node_blocked_restart(struct node *node);
/* It has no deadline: it looks while the node is awake anyway. */
void node_blocked_tick(struct node *node);

/* Is this the elected leader, and unable to reach the present state? */
bool node_blocked_lacks_present(const struct node *node);
/* Then: a client asks for a rewind that discards the present. It must keep asking. */
void node_blocked_skip(struct node *node);
/* While it skips: in place of applying an epoch's part, or a reset. */
void node_blocked_pass(struct node *node, const struct group_entry *entry);
/* The last epoch that was applied or skipped. */
uint64_t node_applied_epoch(const struct node *node);

#endif

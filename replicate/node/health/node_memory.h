/* The checks of a node's RAM, and the condition `memory-errors`. A part of struct node.
 *
 * The image finds the errors (replicate/world/image/image.h). This module drives its scrub, reports
 * what it finds, and restarts the node if a page cannot be read again. The last words carry the
 * condition over that restart. A requested scrub that finds nothing clears it. */
#ifndef EIDOLON_REPLICATE_NODE_MEMORY_H
#define EIDOLON_REPLICATE_NODE_MEMORY_H

#include <stdbool.h>
#include <stdint.h>

struct node;

struct node_memory {
    uint32_t cursor; /* of the scrub */
    uint64_t due_ns;
    bool scrubs_fast;
    bool pass_is_clean;
    uint64_t dropped_frames, unseen_writes; /* as last reported */
};

void node_memory_start(struct node *node);
/* Call after the world's tick. */
void node_memory_tick(struct node *node);
uint64_t node_memory_deadline_ns(const struct node *node);
/* Begin a pass at full speed, unless one is under way. */
void node_memory_scrub_now(struct node *node);
/* Restart, because a page that the disk lacks has failed verification. */
void node_memory_fail(struct node *node);

#endif

/* Locked pages (replicate/world/image/image_locks.h): when this node reads them, and the condition
 * that it cannot keep them all. Private to replicate/node. Not called while the node is filling. */
#ifndef EIDOLON_REPLICATE_NODE_LOCKS_H
#define EIDOLON_REPLICATE_NODE_LOCKS_H

#include <stdbool.h>
#include <stdint.h>

struct node;

struct node_locks {
    uint64_t step_ns;   /* no step before this */
    bool step_waits;    /* for the disk */
    uint64_t resume_ns; /* the world waits until then at most; 0: not decided yet */
    uint64_t report_ns; /* no change of the condition before this */
    uint64_t evictions; /* that it has covered */
};

/* The image has been loaded. */
void node_locks_start(struct node *node);
void node_locks_tick(struct node *node, uint64_t now_ns);
uint64_t node_locks_deadline_ns(const struct node *node);
/* For a leader that is about to resume the world. False, for LOCKS_RESUME_MS at most: it has just
 * loaded its image, has followed no other leader since, and is reading the locked pages. */
bool node_locks_allow_resume(struct node *node);

#endif

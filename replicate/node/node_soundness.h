/* A node is unsound if it computes wrong results. It stores and votes, but runs the world only
 * while no sound voter can. The moves are those of node_placement.h.
 *
 *   1. It stands late in elections, unless all voters that it hears are unsound too.
 *   2. If it is elected, it offers the leadership to an heir for a while before it resumes.
 *   3. An heir is a voter that reports itself sound. A peer that reports nothing may run on the
 *      same emulator, and `upgrade` could never take the world from it.
 *   4. A node that has handed the leadership to this one had a reason, such as its next restart.
 *      Until that restart it is no heir, but for 30 s at most. */
#ifndef EIDOLON_REPLICATE_NODE_SOUNDNESS_H
#define EIDOLON_REPLICATE_NODE_SOUNDNESS_H

#include <stdbool.h>
#include <stdint.h>

struct node;

struct node_soundness {
    bool is_unsound;
    uint64_t elected_ns;
};

/* This node is unsound. After node_start, and before its first turn. */
void node_soundness_deny(struct node *node);

/* For its link report. */
uint32_t node_soundness_flags(const struct node *node);

/* Has `peer` reported that it is unsound? */
bool node_soundness_is_denied(const struct node *node, unsigned peer);
/* Is this node sound, and `peer` not? */
bool node_soundness_is_worse(const struct node *node, unsigned peer);
/* Is this node unsound, and `peer` its heir? */
bool node_soundness_is_heir(const struct node *node, unsigned peer);

bool node_soundness_stands_late(const struct node *node);
/* May this leader resume the world now? */
bool node_soundness_allows_resume(const struct node *node);

#endif

/* Which voter should run the world, and when a leader hands it over by itself.
 *
 *   the leader                       hands the world over
 *   has a slow or silent disk        at once (replicate/node/node_disk_health.c)
 *   has lost the gateway             once the target has had 3 answers in a row
 *   is far from a majority           once the target has been much nearer for 30 s
 *
 * A healthy leader never does, so the world does not move back. Each such move doubles the two
 * numbers on that node, and each hour without one halves them. A node that was handed the world
 * although it was far keeps it: that was the owner's choice. */
#ifndef EIDOLON_REPLICATE_NODE_PLACEMENT_H
#define EIDOLON_REPLICATE_NODE_PLACEMENT_H

#include <stdbool.h>
#include <stdint.h>

struct node;

struct node_placement {
    uint64_t looked_ns, looked_bytes; /* the last look, and the traffic with peers until then */
    uint64_t far_ns;                  /* for how long a nearer voter has been there */
    bool is_chosen;                   /* although it was far */
    unsigned relapses;
    uint64_t relapsed_ns;
};

/* The best voter to hand the world to: by gateway, steady link, round trip, and length of its log.
 * It has its image and a healthy disk. 0: there is none. */
unsigned node_best_target(const struct node *node);
/* Has this node an answer from the gateway, and `peer` none? */
bool node_placement_loses_gateway(const struct node *node, unsigned peer);

/* This node has resumed the world, which another one handed over. */
void node_placement_handed_over(struct node *node);
/* It needs no deadline: heartbeats and keepalives wake the node. */
void node_placement_tick(struct node *node);

#endif

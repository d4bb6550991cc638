/* Which voter should run the world, and when a leader hands it over by itself.
 *
 *   the leader                       hands the world over
 *   has a slow or silent disk        at once
 *   cannot reach the IP gateway      once that has answered 3 of the target's ARP probes in a row
 *   is far from a majority           once the target has been much nearer for 30 s
 *
 * A healthy leader never does, so the world does not move back. Each move for gateway or distance
 * doubles both numbers on that node, and each hour without one halves them. A node that the owner
 * has chosen although it was far keeps the world. */
#ifndef EIDOLON_REPLICATE_NODE_PLACEMENT_H
#define EIDOLON_REPLICATE_NODE_PLACEMENT_H

#include <stdbool.h>
#include <stdint.h>

struct node;

struct node_placement {
    /* time of the last periodic check; bytes sent to peers by then */
    uint64_t looked_ns, looked_bytes;
    uint64_t far_ns; /* for how long a nearer voter has been there */
    bool is_chosen;  /* although it was far */
    unsigned relapses;
    uint64_t relapsed_ns;
    uint64_t retry_ns; /* no handover begins before this */
};

/* The best voter to hand the world to. It must have a healthy disk and a nearly current copy of the
 * world. Preferred, in order: it reaches the gateway, its link does not flap, it is near a
 * majority, its log is longest. 0: there is none. */
unsigned node_best_target(const struct node *node);

/* The owner has moved the world here: the request `stay` of include/management.h. */
void node_placement_choose(struct node *node);
/* Begin a handover if the table above calls for one. The tick does this twice a second. */
void node_placement_review(struct node *node);
/* It needs no deadline: heartbeats and keepalives wake the node. */
void node_placement_tick(struct node *node);

#endif

/* Which voter should run the world, and when a leader hands it over by itself.
 *
 *   the leader                       hands the world over
 *   is to lose its vote              at once
 *   has become a witness             at once
 *   has a silent disk                at once
 *   is unsound (node_soundness.h)    at once; and for no later row to an unsound node
 *   has a slow disk                  at once
 *   cannot reach the IP gateway      once that has answered 3 of the target's ARP probes in a row
 *   is far from a majority           once the target has been much nearer for 30 s
 *   is avoided by the roster         at once; but for 30 s not to the node that led before
 *   is not preferred by it           once a preferred voter has been fit for 30 s
 *
 * A later row never undoes an earlier one, so the world does not move back. Each move for gateway
 * or distance doubles both numbers on that node, and each hour without one halves them. Likewise,
 * each short term of a preferred leader doubles the last number on all nodes. The owner's choice of
 * a node suspends the last three rows while that node leads.
 *
 * A witness that is elected does not resume the world. It passes the leadership to the first voter
 * that has its whole log and is no witness, whatever else speaks against that one. */
#ifndef EIDOLON_REPLICATE_NODE_PLACEMENT_H
#define EIDOLON_REPLICATE_NODE_PLACEMENT_H

#include <stdbool.h>
#include <stdint.h>

#include "include/machine.h"

struct node;

/* How often a delay is doubled, and when that last changed. */
struct placement_backoff {
    unsigned doublings;
    uint64_t changed_ns;
};

struct node_placement {
    /* time of the last periodic check; bytes sent to peers by then */
    uint64_t looked_ns, looked_bytes;
    uint64_t far_ns;  /* for how long a nearer voter has been there */
    bool is_chosen;   /* although it was far */
    bool is_pinned;   /* chosen, whatever the roster prefers */
    bool stands_late; /* in elections, because of the roster */
    uint64_t pinned_ns;
    struct placement_backoff relapses, short_terms;
    unsigned leader, former_leader; /* 0: none is known */
    uint64_t leader_since_ns;
    uint64_t fit_ns[MACHINE_PEERS_MAX + 1]; /* for how long each peer could have led as well */
    unsigned offered;                       /* who was last offered a witness's leadership */
    unsigned attempts;                      /* for soundness or preference, in this term */
    uint64_t attempt_ns;                    /* the next one is not before this */
    uint64_t retry_ns;                      /* no handover begins before this */
};

/* The best voter to hand the world to. It must be no witness, and have a healthy disk and a nearly
 * current copy of the world. Preferred, in order: it is sound, it reaches the gateway, its link
 * does not flap, it is not avoided, it is near a majority, it is preferred, its log is longest.
 * 0: there is none. */
unsigned node_best_target(const struct node *node);

/* Pass the leadership to that voter without draining the world, also before this node has resumed
 * it. Returns the voter; 0: there is none, this node does not lead, or a transfer is under way. */
unsigned node_give_way(struct node *node);

/* The owner moves the world here: the request `stay` of include/agent/management.h. */
void node_placement_choose(struct node *node);
/* The roster prefers or avoids other nodes now, which overrules an earlier choice. */
void node_placement_preferences_changed(struct node *node);
/* Begin a handover if the table above calls for one. The tick does this twice a second. */
void node_placement_review(struct node *node);
/* It needs no deadline: heartbeats and keepalives wake the node. */
void node_placement_tick(struct node *node);

#endif

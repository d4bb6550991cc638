/* A world never resumes on a processor that lacks a feature which it has seen: its programs chose
 * their instructions by CPUID, and would get SIGILL.
 *
 *   1. Before the world runs, the leader adds its processor's features to the world record.
 *   2. A node that lacks one of them stores and votes, but leaves elections to others. It campaigns
 *      last, as its log may be the longest, and then hands the leadership on without resuming.
 *   3. An old record may have no features. It is taken to have seen those of the node that wrote
 *      it, if that node reports them. After a start, the others wait a while for that.
 *   4. Only the owner can override this, for one resume (`accept-features`,
 * include/agent/management.h).
 *
 * A node whose features were never set, as in the simulator, records and checks nothing. */
#ifndef EIDOLON_REPLICATE_NODE_FEATURES_H
#define EIDOLON_REPLICATE_NODE_FEATURES_H

#include <stdbool.h>
#include <stdint.h>

#include "include/machine.h"
#include "include/status.h"

struct node;
struct node_answer;
struct peers_message;

/* NODE_MESSAGE_FEATURES. Sets of features are those of include/disk/cpu_features.h. */
struct node_features_message {
    uint64_t features;
    uint64_t accepts; /* 1: the sender resumes the world whatever it lacks */
};

struct node_features {
    uint64_t own, own_without_avx;
    bool is_exempt;           /* its world is only inspected */
    uint64_t missing;         /* as of the last tick */
    uint64_t accept_until_ns; /* 0: the owner has not overridden the check */
    uint64_t give_way_ns;     /* when the leadership may be offered again */
    struct node_features_message peers[MACHINE_PEERS_MAX + 1]; /* features 0: not reported */
};

/* The features of this node's processor. Between node_create and node_start. */
void node_features_set(struct node *node, uint64_t features);

/* May this leader resume the world now? A witness never may, and lacks no feature. */
bool node_features_allow_resume(const struct node *node);

/* False: `peer` has reported features that are too few for the world. */
bool node_features_allow_move(const struct node *node, unsigned peer);

/* In each turn of the loop, after a world was resumed or created and before it runs. */
void node_features_tick(struct node *node);
uint64_t node_features_deadline_ns(const struct node *node);

/* When `peer` has connected. */
void node_features_report(struct node *node, unsigned peer);
/* INVALID: it has the wrong size. */
MUST_CHECK enum status node_features_message(struct node *node, unsigned peer,
                                             const struct peers_message *message);

/* The management port's request `accept-features`, and its status line `features`. */
void node_features_accept(struct node *node);
void node_features_say_status(const struct node *node, const struct node_answer *answer);

#endif

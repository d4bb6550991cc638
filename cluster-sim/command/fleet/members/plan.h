/* Plans a change of a cluster's nodes as up to three rosters. Pure: no I/O and no state.
 *
 *   request           first roster          second                          third
 *   add               the new nodes
 *   remove            the nodes leave       they are gone
 *   replace           a new spare           it succeeds the node, which     that is gone
 *                                           leaves
 *   replace by spare  it succeeds the node  that is gone
 *   replace in place  a new key and MAC
 *
 * Arrays of members begin with node 1. */
#ifndef EIDOLON_COMMAND_FLEET_MEMBERS_PLAN_H
#define EIDOLON_COMMAND_FLEET_MEMBERS_PLAN_H

#include "cluster-sim/command/base/limits.h"
#include "cluster-sim/command/base/outcome.h"
#include "include/disk/roster.h"

enum { PLAN_STEPS_MAX = 3, PLAN_REFUSAL_BYTES = 400 };

/* All that a roster says about one number; zeros if it is free. */
struct plan_member {
    struct roster_node entry;
    uint8_t seed[32];
    char host[COMMAND_HOST_NAME_BYTES_MAX]; /* empty in a local cluster */
    uint32_t memory_mib, cores, agent_port; /* 0: the cluster's */
    uint32_t machine;                       /* enum machine_kind */
};

struct plan_request {
    enum plan_verb { PLAN_ADD, PLAN_REMOVE, PLAN_REPLACE } verb;
    char *const *words; /* HOST..., NODE..., or NODE [HOST] */
    unsigned word_count;
    unsigned machine; /* of new nodes */
    /* Only for PLAN_ADD. */
    unsigned count; /* of new local nodes */
    unsigned lead, memory_mib;
    bool is_spare;
};

struct plan_facts {
    struct plan_member members[ROSTER_NODES_MAX];
    node_set ready;  /* running and up to date */
    node_set voting; /* now: a spare may have the vote of a voter */
    unsigned leader;
    uint64_t generation;
    uint8_t entropy[32]; /* new keys derive from it and the generation */
};

/* It has the nodes' seeds: wipe it. A node that is replaced in place both joins and departs. */
struct member_plan {
    struct plan_member before[ROSTER_NODES_MAX], joiners[ROSTER_NODES_MAX];
    node_set joining, departing;
    node_set awaited;    /* they must be ready after the first step */
    uint32_t step_count; /* 0: the roster is as requested */
    uint32_t loses_redundancy;
    uint8_t roles[PLAN_STEPS_MAX][8]; /* enum roster_role after each step; node 1 first */
};

/* USAGE, NOT_FOUND, FAILED: `refusal` says why, and what to do. */
MUST_CHECK enum outcome member_plan_make(const struct plan_facts *facts,
                                         const struct plan_request *request,
                                         struct member_plan *plan,
                                         char refusal[PLAN_REFUSAL_BYTES]);

/* Apply one step, counted from 0. The settings of other nodes stay as they are in `members`. */
void member_plan_apply(const struct member_plan *plan, unsigned step, struct plan_member *members);

/* How many steps have led to `members`. False: another change has intervened. */
MUST_CHECK bool member_plan_locate(const struct member_plan *plan,
                                   const struct plan_member *members, unsigned *steps_done);

/* The nodes that have `role` when the plan is finished. */
node_set member_plan_final(const struct member_plan *plan, enum roster_role role);

/* The member with this number or host; 0: there is none. */
unsigned member_plan_find(const struct plan_member *members, const char *word);

/* Give `member`, which is to be `node`, a new key and MAC address. */
void member_plan_new_identity(const struct plan_facts *facts, unsigned node,
                              struct plan_member *member);

#endif

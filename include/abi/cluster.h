/* The world ABI: what the leader knows of the cluster, without a write to the world's memory. */
#ifndef EIDOLON_ABI_CLUSTER_H
#define EIDOLON_ABI_CLUSTER_H

/* rdi: one of the two queries below. Returns -ABI_EINVAL for any other. */
#define ABI_CALL_CLUSTER 42

/* Returns a positive number that differs whenever the `nodes` of struct abi_status do, apart from
 * `host`. Its next change ends ABI_CALL_WAIT. */
#define ABI_CLUSTER_NODES 0

/* Returns why the world last resumed, plus ABI_CAUSES times the least length of its pause in ms. */
#define ABI_CLUSTER_RESUME 1

#define ABI_CAUSE_OTHER 0    /* the same leader went on, or the cause is unknown */
#define ABI_CAUSE_HANDOVER 1 /* a planned move */
#define ABI_CAUSE_START 2    /* all nodes were off */
#define ABI_CAUSE_FAILOVER 3
#define ABI_CAUSES 8

#endif

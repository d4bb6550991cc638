/* A node with several cores: what kernel/cores/lending.h asks of it, and what it does about a core
 * that does not stop. */
#ifndef EIDOLON_REPLICATE_NODE_CORES_H
#define EIDOLON_REPLICATE_NODE_CORES_H

#include <stdbool.h>
#include <stdint.h>

enum {
    /* A late core is looked at so often. Of a longer gap only twice that counts, as the whole
     * machine stood still. */
    CORES_LOOK_MS = 10,
    CORES_HAND_OVER_MS = 1000,
    /* A busy host may starve one virtual CPU for a second, which needs no restart. */
    CORES_RESTART_MS = 10000,
    CORES_HOLD_MS_MAX = 3600 * 1000,
};

struct node;
struct node_answer;

/* Embedded in struct node. */
struct node_cores {
    uint64_t stop; /* the number of the late stop that the rest is about */
    uint64_t looked_ns, late_ns;
    uint64_t hand_over_ns; /* the next attempt, as a value of `late_ns` */
};

/* -- for lending; on any core, under the node lock -- */

/* May lent threads go on running? */
bool node_cores_may_run(const struct node *node);
/* May they also start, and get pages? */
bool node_cores_may_start(const struct node *node);
/* Would node_world_touch be READY, without an eviction or I/O? */
bool node_cores_can_grant(const struct node *node, uint32_t page, bool write);
/* Is a freeze due, by the number of dirty pages? */
bool node_cores_epoch_is_full(const struct node *node);
/* Pages that have become DIRTY for ring 3, since boot. */
uint64_t node_cores_dirtied(const struct node *node);
/* The bytes from a world's `address` to the end of its page, to write to. NULL: it is not DIRTY. */
void *node_cores_dirty_bytes(struct node *node, uint64_t address);

/* -- for replicate/node -- */

void node_cores_tick(struct node *node);
uint64_t node_cores_deadline_ns(const struct node *node);
/* The counters of `metrics`, on a node with several cores. */
void node_cores_report(const struct node *node, const struct node_answer *answer);
/* The management command `hold-core`. */
void node_cores_hold(struct node *node, const struct node_answer *answer, const char *argument);

#endif

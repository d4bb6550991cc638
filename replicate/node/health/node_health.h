/* Raises the conditions (include/condition.h) about space, lost blocks and the world's services. */
#ifndef EIDOLON_REPLICATE_NODE_HEALTH_H
#define EIDOLON_REPLICATE_NODE_HEALTH_H

#include <stdbool.h>
#include <stdint.h>

struct node;

struct node_health {
    uint64_t due_ns, services_due_ns;
    bool has_lost_blocks;
};

/* Whenever the node is awake. */
void node_health_tick(struct node *node);

#endif

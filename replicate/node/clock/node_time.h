/* The node's time of day, for events that others record beside its own. */
#ifndef EIDOLON_REPLICATE_NODE_TIME_H
#define EIDOLON_REPLICATE_NODE_TIME_H

#include <stdint.h>

struct node;

/* In ns since 1970, as the node would date an event now. 0: unknown. */
uint64_t node_time_of_day_ns(const struct node *node);

#endif

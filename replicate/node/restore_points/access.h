/* Finds the access record (replicate/world/world_access.h) in this disk's restore points, for a
 * leader that has restarted or caught up since a rewind or a reset. A part of struct node. */
#ifndef EIDOLON_REPLICATE_NODE_ACCESS_H
#define EIDOLON_REPLICATE_NODE_ACCESS_H

#include "replicate/world/world_access.h"

struct node;

struct node_access {
    uint64_t epoch;    /* for which it searches; 0: it does not */
    uint64_t until_ns; /* for the restore point in `row` */
    uint32_t row, page;
    bool is_complete;
    struct access_pages pages;
};

/* A bounded step of the search, if one is needed. False: call again soon. */
bool node_access_allows_resume(struct node *node);
/* Frees the store. Call when the node no longer leads. */
void node_access_end(struct node *node);

#endif

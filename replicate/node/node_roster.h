/* The roster of a running node (include/roster.h). */
#ifndef EIDOLON_REPLICATE_NODE_ROSTER_H
#define EIDOLON_REPLICATE_NODE_ROSTER_H

#include "include/roster.h"

struct node_roster {
    struct roster_head head; /* the one in use; valid from node_create on */
    bool is_removed;         /* it lacks this node's key */
    struct roster_state *state;
};

#endif

#include "replicate/node/node_internal.h"

const struct roster_head *node_roster_head(const struct node *node)
{
    return &node->roster.head;
}

bool node_is_removed(const struct node *node)
{
    return node->roster.is_removed;
}

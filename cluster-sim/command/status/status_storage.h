/* What `status` prints of the world's size, its copies, the nodes' caches and their scrubs. */
#ifndef EIDOLON_COMMAND_STATUS_STORAGE_H
#define EIDOLON_COMMAND_STATUS_STORAGE_H

#include "cluster-sim/command/nodes/status.h"

void status_print_storage(const struct cluster *cluster, const struct cluster_status *status);
/* Has a node blocks that it could not repair? That degrades the cluster. */
bool status_has_lost_blocks(const struct cluster_status *status);
/* Which nodes have, and what to do. */
void status_advise_storage(const struct cluster *cluster, const struct cluster_status *status);

/* Members of a node's object, and of the world's. */
void status_print_store_json(const struct node_store *store);
void status_print_copies_json(const struct cluster *cluster, const struct cluster_status *status);

#endif

/* What `status` prints of the world's size, its copies, the nodes' caches and their scrubs. */
#ifndef EIDOLON_COMMAND_STATUS_STORAGE_H
#define EIDOLON_COMMAND_STATUS_STORAGE_H

#include "cluster-sim/command/nodes/status/status.h"

void status_print_storage(const struct cluster *cluster, const struct cluster_status *status);

/* Members of a node's object, and of the world's. */
void status_print_store_json(const struct node_store *store);
void status_print_copies_json(const struct cluster *cluster, const struct cluster_status *status);

#endif

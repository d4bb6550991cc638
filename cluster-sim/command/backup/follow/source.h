/* The node that `backup --follow` reads: on its host the directory's own, else any, and a follower
 * if possible. These are the node's side of struct tail_ops. Works in the cluster's directory. */
#ifndef EIDOLON_COMMAND_FOLLOW_SOURCE_H
#define EIDOLON_COMMAND_FOLLOW_SOURCE_H

#include "cluster-sim/command/state/cluster.h"
#include "cluster-sim/tail/tail.h"

/* Updates *cluster. Reports a failure only if it differs from the last one. */
MUST_CHECK bool follow_source_open(struct cluster *cluster, struct tail_disk *disk);
/* 0: none is open. */
unsigned follow_source_node(void);

/* These ignore `context`. */
const char *follow_source_ask(void *context, const char *line);
enum status follow_source_read(void *context, uint64_t offset, void *buffer, size_t bytes);

#endif

/* For cmocka: the cluster of a test of whole nodes, and their management ports. */
#ifndef EIDOLON_TESTS_NODE_SET_UP_H
#define EIDOLON_TESTS_NODE_SET_UP_H

#include "include/agent/management.h"
#include "tests/unit/support/node_cluster.h"

extern struct nodes *nodes;
/* Of the last nodes_ask, with a newline after each line. */
extern char answer[MANAGEMENT_ANSWER_BYTES_MAX];

void nodes_power_on_all(void);
/* Create `nodes`, and run them until they are whole. Returns as cmocka's set-up does. */
int nodes_start(unsigned count, uint64_t seed);
int nodes_tear_down(void **state);

/* Returns `answer`, which is empty if `node` is NULL or off. */
const char *nodes_ask(const struct nodes_node *node, const char *line);

#endif

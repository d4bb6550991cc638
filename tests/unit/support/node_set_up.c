#include "tests/unit/support/node_set_up.h"

#include <stdio.h>
#include <string.h>

#include "include/check.h"

enum { START_TURNS = 20000 };

struct nodes *nodes;
char answer[MANAGEMENT_ANSWER_BYTES_MAX];

void nodes_power_on_all(void)
{
    for (unsigned number = 1; number <= nodes->count; number++) {
        nodes_power_on(&nodes->node[number]);
    }
}

int nodes_start(unsigned count, uint64_t seed)
{
    nodes = nodes_create(count, seed);
    nodes_power_on_all();
    return nodes_run(nodes, START_TURNS, nodes_whole) ? 0 : -1;
}

int nodes_tear_down(void **state)
{
    (void)state;
    nodes_destroy(nodes);
    return 0;
}

static void add_line(void *context, const char *line)
{
    const size_t length = strlen(answer);
    (void)context;
    CHECK(length + strlen(line) + 2 <= sizeof answer);
    (void)snprintf(answer + length, sizeof answer - length, "%s\n", line);
}

const char *nodes_ask(const struct nodes_node *node, const char *line)
{
    answer[0] = '\0';
    if (node != NULL && node->node != NULL) {
        node_management_line(node->node, line, strlen(line), add_line, NULL);
    }
    return answer;
}

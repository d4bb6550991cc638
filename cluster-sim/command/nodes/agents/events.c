/* Fetches events from the agents on a cluster's hosts (include/agent/agent.h, `agent events`). */
#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/network/background_call.h"
#include "cluster-sim/command/network/node_request.h"
#include "cluster-sim/command/nodes/agents/agents.h"

static struct background_call calls[COMMAND_NODES_MAX];

static void ask(unsigned node, uint64_t since_ms)
{
    node_request_start(&calls[node - 1], node, COMMAND_MANAGEMENT_DEADLINE_MS, "agent events %llu",
                       (unsigned long long)since_ms);
}

/* The lines of an answer. Returns from when the next one is; 0: there is none. */
static uint64_t take_answer(struct event_list *list, unsigned node, const char *text)
{
    unsigned long long next_ms = 0;
    int end = 1;
    for (const char *line = text; *line != 0;) {
        size_t bytes = strcspn(line, "\n");
        if (sscanf(line, "events next %llu end %d", &next_ms, &end) != 2 &&
            strncmp(line, EVENT_MARK, strlen(EVENT_MARK)) == 0) {
            (void)event_list_add(list, node, line + strlen(EVENT_MARK), bytes - strlen(EVENT_MARK));
        }
        line += line[bytes] == '\n' ? bytes + 1 : bytes;
    }
    return end == 0 ? next_ms : 0;
}

void agents_list_events(const struct cluster *cluster, struct event_list *list, uint64_t since_ms,
                        const char *reasons[COMMAND_NODES_MAX])
{
    uint64_t next_ms[COMMAND_NODES_MAX] = {0};
    bool more = true;
    FOR_EACH_NODE (node, cluster->members) {
        reasons[node - 1] = NULL;
        next_ms[node - 1] = since_ms;
        ask(node, since_ms);
    }
    while (more) {
        more = false;
        background_calls_wait_nodes(calls, cluster->members,
                                    clock_ms() + COMMAND_MANAGEMENT_DEADLINE_MS +
                                        COMMAND_AGENT_MARGIN_MS);
        FOR_EACH_NODE (node, cluster->members) {
            struct background_call *call = &calls[node - 1];
            uint64_t asked_ms = next_ms[node - 1];
            if (asked_ms == UINT64_MAX) {
                continue; /* it has no more events */
            }
            next_ms[node - 1] = UINT64_MAX;
            if (call->status != STATUS_OK) {
                reasons[node - 1] = call->sentence;
                continue;
            }
            uint64_t from_ms = take_answer(list, node, call->text);
            if (from_ms > asked_ms) {
                next_ms[node - 1] = from_ms;
                ask(node, from_ms);
                more = true;
            }
        }
    }
}

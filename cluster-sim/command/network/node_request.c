#include "cluster-sim/command/network/node_request.h"

#include <stdarg.h>
#include <stdio.h>

#include "cluster-sim/command/base/file.h"

/* A line that is cut here is too long for background_call_start, which refuses it. */
__attribute__((format(printf, 4, 0))) static void start(struct background_call *call, unsigned node,
                                                        unsigned within_ms, const char *format,
                                                        va_list arguments)
{
    char request[COMMAND_CONTROL_LINE_BYTES_MAX];
    const size_t bytes =
        (size_t)snprintf(request, sizeof request, "manage %u %u ", node, within_ms);
    (void)vsnprintf(request + bytes, sizeof request - bytes, format, arguments);
    background_call_start(call, request);
}

void node_request_start(struct background_call *call, unsigned node, unsigned within_ms,
                        const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    start(call, node, within_ms, format, arguments);
    va_end(arguments);
}

enum status node_request(struct background_call *call, unsigned node, unsigned within_ms,
                         const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    start(call, node, within_ms, format, arguments);
    va_end(arguments);
    background_calls_wait(call, 1, clock_ms() + within_ms + COMMAND_AGENT_MARGIN_MS);
    return call->status;
}

void node_request_all(struct background_call calls[COMMAND_NODES_MAX], node_set nodes,
                      unsigned within_ms, const char *line)
{
    FOR_EACH_NODE (node, nodes) {
        node_request_start(&calls[node - 1], node, within_ms, "%s", line);
    }
    background_calls_wait_nodes(calls, nodes, clock_ms() + within_ms + COMMAND_AGENT_MARGIN_MS);
}

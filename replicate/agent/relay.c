/* Passes commands of include/agent/management.h to the node. */
#include <sodium.h>
#include <string.h>

#include "include/agent/management.h"
#include "replicate/agent/handlers.h"

struct answer {
    struct builtin_agent *agent;
    bool fits;
};

static void collect(void *user, const char *text)
{
    struct answer *answer = user;
    answer->fits &= answer->agent->text_bytes + strlen(text) < MANAGEMENT_ANSWER_BYTES_MAX;
    if (answer->fits) {
        builtin_add_line(answer->agent, "%s", text);
    }
}

/* Add the node's answer to the reply. False: it is too long. */
static bool ask(struct builtin_agent *agent, const char *line, size_t bytes)
{
    struct answer answer = {agent, true};
    agent->platform->manage(agent->platform->context, line, bytes, collect, &answer);
    return answer.fits;
}

bool builtin_node_answers(struct builtin_agent *agent, const char *line, const char *expected)
{
    const bool matches = ask(agent, line, strlen(line)) && agent->text_bytes >= strlen(expected) &&
                         memcmp(agent->text, expected, strlen(expected)) == 0;
    agent->text_bytes = 0;
    return matches;
}

static bool is_command(const char *line, size_t bytes)
{
    for (size_t at = 0; at < bytes; at++) {
        if (line[at] < ' ' || line[at] > '~') {
            return false;
        }
    }
    return bytes < MANAGEMENT_LINE_BYTES_MAX;
}

void builtin_serve_relay(struct builtin_agent *agent, struct builtin_request *request)
{
    const size_t bytes = strlen(request->arguments);
    if (!is_command(request->arguments, bytes)) {
        builtin_reply_error(agent, request, STATUS_INVALID, "the line is too long for a node");
    } else if (agent->node != BUILTIN_NODE_RUNNING) {
        builtin_reply_error(agent, request, STATUS_CLOSED, "the node is down");
    } else if (!ask(agent, request->arguments, bytes)) {
        builtin_reply_error(agent, request, STATUS_FULL, "the node's answer is too long");
    } else {
        builtin_reply_lines(agent, request);
    }
}

/* As on a host, the answers are discarded. */
static void pass_raw_line(struct builtin_agent *agent, struct builtin_request *request)
{
    if (agent->node != BUILTIN_NODE_RUNNING) {
        builtin_reply_error(agent, request, STATUS_CLOSED, "the node is down");
    } else if (request->position >= request->data_bytes) {
        builtin_reply_ok(agent, request);
    } else {
        char *line = (char *)request->data + request->position;
        const size_t left = request->data_bytes - request->position;
        const char *newline = memchr(line, '\n', left);
        const size_t bytes = newline != NULL ? (size_t)(newline - line) : left;
        line[bytes] = '\0';
        if (is_command(line, bytes)) {
            (void)builtin_node_answers(agent, line, "");
        }
        request->position += bytes + 1;
        builtin_wait(agent, 0, pass_raw_line);
    }
}

void builtin_serve_raw(struct builtin_agent *agent, struct builtin_request *request)
{
    if (sodium_base642bin(request->data, OWNER_LINE_BYTES_MAX, request->arguments,
                          strlen(request->arguments), NULL, &request->data_bytes, NULL,
                          sodium_base64_VARIANT_ORIGINAL) != 0) {
        builtin_reply_error(agent, request, STATUS_INVALID, "the data is not base64");
    } else {
        pass_raw_line(agent, request);
    }
}

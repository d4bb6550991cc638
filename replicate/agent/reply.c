/* Builds and sends replies. */
#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "include/check.h"
#include "replicate/agent/request.h"

void builtin_add_line(struct builtin_agent *agent, const char *format, ...)
{
    const size_t room = sizeof agent->text - agent->text_bytes;
    va_list arguments;
    va_start(arguments, format);
    const size_t length =
        (size_t)vsnprintf(agent->text + agent->text_bytes, room, format, arguments);
    va_end(arguments);
    CHECK(length < room - 1);
    agent->text_bytes += length;
    agent->text[agent->text_bytes++] = '\n';
}

void builtin_add_base64(struct builtin_agent *agent, const void *data, size_t bytes)
{
    static const char key[] = "data ";
    const size_t encoded = sodium_base64_encoded_len(bytes, sodium_base64_VARIANT_ORIGINAL);
    if (bytes == 0) {
        return;
    }
    CHECK(strlen(key) + encoded < sizeof agent->text - agent->text_bytes);
    char *line = memcpy(agent->text + agent->text_bytes, key, sizeof key);
    sodium_bin2base64(line + strlen(key), encoded, data, bytes, sodium_base64_VARIANT_ORIGINAL);
    agent->text_bytes += strlen(key) + encoded;
    agent->text[agent->text_bytes - 1] = '\n';
}

static void send_reply(struct builtin_agent *agent, const struct builtin_request *request,
                       const void *data, size_t bytes)
{
    agent->text[agent->text_bytes] = '\0';
    if (!request->is_internal) {
        agent->platform->reply(agent->platform->context, request->ticket, agent->text, data, bytes);
    }
    agent->text_bytes = 0;
    builtin_queue_remove(agent, request);
}

void builtin_reply_lines(struct builtin_agent *agent, struct builtin_request *request)
{
    send_reply(agent, request, NULL, 0);
}

void builtin_reply_data(struct builtin_agent *agent, struct builtin_request *request,
                        const void *data, size_t bytes)
{
    builtin_add_line(agent, "ok");
    send_reply(agent, request, data, bytes);
}

void builtin_reply_ok(struct builtin_agent *agent, struct builtin_request *request)
{
    builtin_reply_data(agent, request, NULL, 0);
}

void builtin_reply_error(struct builtin_agent *agent, struct builtin_request *request,
                         enum status status, const char *format, ...)
{
    char sentence[MACHINE_LOG_BYTES_MAX];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(sentence, sizeof sentence, format, arguments);
    va_end(arguments);
    if (request->is_internal) {
        builtin_log(agent, LOG_WARNING, "agent: %s", sentence);
    }
    agent->text_bytes = 0;
    builtin_add_line(agent, "error %s %s", status_name(status), sentence);
    builtin_reply_lines(agent, request);
}

/* Serves `agent operation` (include/agent/operation.h). The lease is in RAM. */
#include "replicate/agent/handlers.h"
#include "replicate/agent/member.h"

enum { NS_PER_MS = 1000000 };

void builtin_serve_operation(struct builtin_agent *agent, struct builtin_request *request)
{
    const uint64_t now_ns = builtin_now_ns(agent);
    const uint64_t left_ns = agent->lease_end_ns > now_ns ? agent->lease_end_ns - now_ns : 0;
    builtin_add_line(agent, "lease left_ms %u", (unsigned)(left_ns / NS_PER_MS));
    builtin_add_base64(agent, &agent->settings.operation, sizeof agent->settings.operation);
    builtin_reply_ok(agent, request);
}

static void renew(struct builtin_agent *agent, struct builtin_request *request)
{
    agent->lease_end_ns = builtin_now_ns(agent) + (uint64_t)OPERATION_LEASE_MS * NS_PER_MS;
    builtin_reply_ok(agent, request);
}

void builtin_serve_operation_renew(struct builtin_agent *agent, struct builtin_request *request)
{
    if (member_holds_operation(request->arguments, &agent->settings.operation)) {
        renew(agent, request);
    } else {
        builtin_reply_error(agent, request, STATUS_STALE, MEMBER_OTHER_HOLDER);
    }
}

void builtin_serve_operation_set(struct builtin_agent *agent, struct builtin_request *request)
{
    const char *why;
    const enum status status =
        member_set_operation(request->arguments, &builtin_settings_edit(agent)->operation, &why);
    if (status == STATUS_OK) {
        builtin_settings_save(agent, request, renew);
    } else {
        builtin_reply_error(agent, request, status, "%s", why);
    }
}

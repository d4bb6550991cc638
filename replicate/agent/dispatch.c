/* Finds the handler of a request. */
#include <string.h>

#include "replicate/agent/bundle.h"
#include "replicate/agent/erase.h"
#include "replicate/agent/handlers.h"
#include "replicate/agent/roster.h"

#define PREFIX "agent "

enum {
    QUEUED = 1 << 0,    /* it waits, uses the disk or changes something */
    ARGUMENTS = 1 << 1, /* words may follow its name */
    DATA = 1 << 2,      /* it may carry binary data */
    GUEST = 1 << 3,     /* anybody may send it, so it must not fill the queue */
};

/* The first match counts. A name may have several words. */
static const struct handler {
    const char *name;
    builtin_step *first;
    unsigned flags;
} handlers[] = {
    {"status", builtin_serve_status, 0},
    {"start", builtin_serve_start, QUEUED},
    {"stop", builtin_serve_stop, QUEUED},
    {"leave", builtin_serve_leave, QUEUED},
    {"drain", builtin_serve_drain, QUEUED},
    {"kill", builtin_serve_kill, QUEUED},
    {"raw", builtin_serve_raw, QUEUED | ARGUMENTS},
    {"kernel", builtin_slots_request, QUEUED | ARGUMENTS | DATA},
    {"log", builtin_serve_log, ARGUMENTS},
    {"events", builtin_serve_events, ARGUMENTS},
    {"members", builtin_serve_members, 0},
    {"monitor", builtin_serve_monitor, QUEUED | ARGUMENTS},
    {"follow-key", builtin_serve_follow_key, QUEUED | ARGUMENTS},
    {"disk", builtin_serve_disk, QUEUED | ARGUMENTS},
    {"disk-keys", builtin_serve_disk_keys, 0},
    {"uncache", builtin_serve_uncache, ARGUMENTS},
    {"backup", builtin_serve_backup, QUEUED},
    {"backup file", builtin_serve_backup_file, QUEUED},
    {"follow", builtin_serve_follow, ARGUMENTS},
    {"bundle done", builtin_bundle_done, QUEUED},
    {"bundle take", builtin_bundle_take, QUEUED},
    {"bundle drop", builtin_bundle_drop, QUEUED},
    {"bundle", builtin_bundle_chunk, QUEUED | ARGUMENTS | DATA},
    {"lose-disk", builtin_lose_disk, QUEUED | ARGUMENTS},
    {"erase", builtin_erase, QUEUED},
    {"has-keys", builtin_serve_has_keys, ARGUMENTS},
    {"settings all", builtin_serve_settings, 0},
    {"configure", builtin_serve_configure, QUEUED | ARGUMENTS},
    {"operation", builtin_serve_operation, 0},
    {"operation renew", builtin_serve_operation_renew, ARGUMENTS},
    {"operation set", builtin_serve_operation_set, QUEUED | ARGUMENTS},
    {"roster", builtin_roster_get, 0},
    {"roster keep", builtin_roster_keep, QUEUED | DATA | GUEST},
    {"roster propose", builtin_roster_propose, QUEUED | DATA | GUEST},
};

static const struct handler *find_handler(const char *line, const char **arguments)
{
    static const struct handler relay = {"", builtin_serve_relay, ARGUMENTS};
    if (strncmp(line, PREFIX, strlen(PREFIX)) != 0) {
        *arguments = line;
        return &relay;
    }
    line += strlen(PREFIX);
    for (size_t at = 0; at < sizeof handlers / sizeof handlers[0]; at++) {
        const struct handler *handler = &handlers[at];
        const size_t length = strlen(handler->name);
        if (strncmp(line, handler->name, length) == 0 &&
            (line[length] == '\0' || (line[length] == ' ' && (handler->flags & ARGUMENTS)))) {
            *arguments = line + length + (line[length] == ' ');
            return handler;
        }
    }
    return NULL;
}

void builtin_agent_request(struct builtin_agent *agent, uint64_t ticket, const char *line,
                           const void *data, size_t bytes)
{
    struct builtin_request request = {.ticket = ticket, .data_bytes = bytes};
    const struct handler *handler = find_handler(line, &request.arguments);
    if (handler == NULL) {
        builtin_reply_error(agent, &request, STATUS_INVALID,
                            "this release's agent does not know that request");
    } else if (strlen(line) > OWNER_LINE_BYTES_MAX ||
               bytes > (handler->flags & DATA ? OWNER_DATA_BYTES_MAX : 0)) {
        builtin_reply_error(agent, &request, STATUS_INVALID, "the request has too much data");
    } else if (!(handler->flags & QUEUED)) {
        handler->first(agent, &request);
    } else if (((handler->flags & GUEST) && agent->queue.count >= OWNER_REQUESTS_MAX) ||
               !builtin_queue_add(agent, &request, data, handler->first)) {
        builtin_reply_error(agent, &request, STATUS_FULL,
                            "%u requests are waiting for the node's disk; try again later",
                            agent->queue.count);
    }
}

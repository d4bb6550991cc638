/* Serves the log, the events, the members, the monitor's key and the follow key. */
#include <string.h>

#include "include/agent/agent.h"
#include "include/event.h"
#include "replicate/agent/handlers.h"
#include "replicate/agent/member.h"

/* What follows the events of a reply. */
enum { EVENTS_END_BYTES = 64 };

void builtin_serve_log(struct builtin_agent *agent, struct builtin_request *request)
{
    const struct builtin_ring *ring = &agent->journal.log;
    char piece[AGENT_LOG_PIECE_BYTES];
    size_t bytes = 0;
    uint64_t position;
    if (!builtin_parse_number(request->arguments, INT64_MAX, &position)) {
        builtin_reply_error(agent, request, STATUS_INVALID, "an offset is a whole number");
        return;
    }
    while (position < ring->end && bytes + BUILTIN_LINE_BYTES <= sizeof piece) {
        bytes += builtin_ring_read_line(ring, &position, piece + bytes);
    }
    builtin_add_line(agent, "log next %llu end %d", (unsigned long long)position,
                     position >= ring->end);
    builtin_add_base64(agent, piece, bytes);
    builtin_reply_ok(agent, request);
}

/* --- Events --- */

/* Sorted by time. One more than a reply takes tells where the next reply begins. */
struct selection {
    struct selected {
        uint64_t time_ms, position;
    } events[BUILTIN_EVENTS_PER_REPLY + 1];
    size_t count;
};

static void insert(struct selection *selection, struct selected event)
{
    if (selection->count <= BUILTIN_EVENTS_PER_REPLY) {
        selection->count++;
    } else if (event.time_ms >= selection->events[BUILTIN_EVENTS_PER_REPLY].time_ms) {
        return;
    }
    size_t at = selection->count - 1;
    for (; at > 0 && selection->events[at - 1].time_ms > event.time_ms; at--) {
        selection->events[at] = selection->events[at - 1];
    }
    selection->events[at] = event;
}

/* The ring is not sorted, as a clock can go back. */
static void select_earliest(const struct builtin_ring *ring, uint64_t since_ms,
                            struct selection *selection)
{
    char line[BUILTIN_LINE_BYTES];
    uint64_t position = 0, time_ms;
    size_t bytes;
    while ((bytes = builtin_ring_read_line(ring, &position, line)) > 0) {
        const char *text = line;
        if (builtin_take_number(&text, INT64_MAX, &time_ms) && time_ms >= since_ms) {
            insert(selection, (struct selected){time_ms, position - bytes});
        }
    }
}

void builtin_serve_events(struct builtin_agent *agent, struct builtin_request *request)
{
    const struct builtin_ring *ring = &agent->journal.events;
    struct selection selection = {.count = 0};
    uint64_t since_ms, next_ms = 0;
    size_t at = 0;
    if (!builtin_parse_number(request->arguments, INT64_MAX, &since_ms)) {
        builtin_reply_error(agent, request, STATUS_INVALID,
                            "a time is a number of milliseconds since 1970");
        return;
    }
    select_earliest(ring, since_ms, &selection);
    while (at < selection.count && at < BUILTIN_EVENTS_PER_REPLY &&
           agent->text_bytes + BUILTIN_LINE_BYTES + EVENTS_END_BYTES < OWNER_ANSWER_BYTES_MAX) {
        char line[BUILTIN_LINE_BYTES];
        const size_t bytes = builtin_ring_read_line(ring, &selection.events[at++].position, line);
        builtin_add_line(agent, EVENT_MARK "%.*s", (int)bytes - 1, line);
    }
    if (at < selection.count) {
        /* If more events share one timestamp than fit a reply, the rest of them are skipped. */
        next_ms = selection.events[at].time_ms;
        next_ms += next_ms == selection.events[0].time_ms;
    }
    builtin_add_line(agent, "events next %llu end %d", (unsigned long long)next_ms,
                     at == selection.count);
    builtin_reply_ok(agent, request);
}

/* --- Restricted keys --- */

void builtin_serve_members(struct builtin_agent *agent, struct builtin_request *request)
{
    char reply[MEMBER_LIST_BYTES];
    member_list(&agent->settings.module.config, &agent->roster.newest, &agent->settings.monitor,
                &agent->settings.follow_key, reply);
    agent->platform->reply(agent->platform->context, request->ticket, reply, NULL, 0);
}

static void apply_monitor(struct builtin_agent *agent, struct builtin_request *request)
{
    agent->platform->set_monitor(agent->platform->context, builtin_agent_monitor(agent));
    builtin_reply_ok(agent, request);
}

static void apply_follow_key(struct builtin_agent *agent, struct builtin_request *request)
{
    agent->platform->set_follow_key(agent->platform->context, builtin_agent_follow_key(agent));
    builtin_reply_ok(agent, request);
}

static void replace_key(struct builtin_agent *agent, struct builtin_request *request, bool follows)
{
    struct builtin_settings *draft = builtin_settings_edit(agent);
    uint8_t key[AGENT_KEY_BYTES];
    const uint8_t *next = strcmp(request->arguments, "none") == 0 ? NULL : key;
    if (next != NULL && !builtin_parse_hex(request->arguments, key, sizeof key)) {
        builtin_reply_error(agent, request, STATUS_INVALID, "a key has 64 hexadecimal digits");
    } else if (agent_key_replace(&draft->monitor, &draft->follow_key, follows, next)) {
        builtin_settings_save(agent, request, follows ? apply_follow_key : apply_monitor);
    } else {
        builtin_reply_error(agent, request, STATUS_STALE, "that key was revoked");
    }
}

void builtin_serve_monitor(struct builtin_agent *agent, struct builtin_request *request)
{
    replace_key(agent, request, false);
}

void builtin_serve_follow_key(struct builtin_agent *agent, struct builtin_request *request)
{
    replace_key(agent, request, true);
}

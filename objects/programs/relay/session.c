#include "objects/programs/relay/session.h"

#include <stdlib.h>
#include <string.h>

#include "include/check.h"
#include "objects/programs/relay/access.h"
#include "objects/programs/relay/invocation.h"
#include "objects/programs/relay/keys.h"

struct call {
    struct invocation invocation; /* first */
    struct session *session;
    struct call *next;
    json_t *id;
    json_t *released; /* the handle that this call releases, or NULL */
    bool describes;
};

struct session {
    struct grant *grant;
    uint64_t number, link, instance, attempt;
    uint64_t used_ms;
    struct peer *peer; /* or NULL */
    struct stream stream;
    struct call *calls;
    uint64_t call_count, reply_count;
    uint64_t reply_ends[LINK_CALLS_MAX]; /* stream offsets of the last replies, as a ring */
    bool is_broken;
};

static unsigned invocation_count;

static void free_call(struct call **place)
{
    struct call *call = *place;
    *place = call->next;
    invocation_end(&call->invocation);
    invocation_count--;
    call->session->grant->invocation_count--;
    json_decref(call->released);
    json_decref(call->id);
    free(call);
}

static void end(struct session **place)
{
    struct session *session = *place;
    if (session == NULL)
        return;
    while (session->calls != NULL)
        free_call(&session->calls);
    peer_free(session->peer);
    stream_free(&session->stream);
    free(session);
    *place = NULL;
}

void sessions_end(struct grant *grant)
{
    for (size_t i = 0; i < GRANT_SESSIONS_MAX; i++)
        end(&grant->sessions[i]);
}

static void answer(struct session *session, json_t *id, json_t *reply)
{
    struct stream *stream = &session->stream;
    reply_put(&stream->output, reply, id);
    session->reply_ends[session->reply_count++ % LINK_CALLS_MAX] =
        stream->acked + stream->output.bytes;
    if (session->peer != NULL)
        peer_flush(session->peer);
}

static void on_done(struct invocation *invocation, json_t *reply)
{
    struct call *call = (struct call *)invocation, **place = &call->session->calls;
    struct grant *grant = call->session->grant;
    const json_t *names = json_object_get(grant->record, "methods");
    if (call->released != NULL && (reply_code(reply) == 0 || reply_code(reply) == RPC_GONE))
        (void)handles_remove(&grant->handles, message_string(call->released));
    if (call->describes && names != NULL && reply_code(reply) == 0)
        json_object_set_new(reply, "result",
                            access_describe(names, json_object_get(reply, "result")));
    if (!message_translate(reply, handles_export, &grant->handles)) {
        json_decref(reply);
        reply = reply_error(RPC_RESULT,
                            "the result is nested too deeply, has an invalid reference, "
                            "or exceeds the grant's %d references",
                            GRANT_REFERENCES_MAX);
    }
    answer(call->session, call->id, reply);
    while (*place != call)
        place = &(*place)->next;
    free_call(place);
}

/* In a range that neither Debian nor systemd assigns. */
static uid_t user_of(const struct grant *grant)
{
    uint32_t bits;
    memcpy(&bits, grant->handles.digest, sizeof bits);
    return 0x70000000u | (bits & 0x07ffffffu);
}

/* Returns the reply, or NULL if on_done gives it. */
static json_t *start(struct session *session, json_t *id, json_t *message)
{
    struct grant *grant = session->grant;
    const char *method = message_text(message, "method");
    json_t *params = json_object_get(message, "params");
    json_t *target = json_object_get(message, "target");
    json_t *refusal = access_check(json_object_get(grant->record, "methods"), method, params);
    if (refusal != NULL)
        return refusal;
    if (json_object_get(params, "$ref") != NULL) /* the method would get a token as a string */
        return reply_error(RPC_PARAMS, "no parameter can have the name $ref");
    char handle[HANDLE_DIGITS + 1];
    (void)snprintf(handle, sizeof handle, "%s", message_string(target));
    if ((target != NULL && !handles_import(&grant->handles, target)) ||
        !message_translate(params, handles_import, &grant->handles))
        return reply_error(RPC_GONE, "the reference is revoked");
    if (invocation_count == INVOCATIONS_MAX || grant->invocation_count == GRANT_INVOCATIONS_MAX)
        return reply_error(RPC_LIMIT, "the other cluster runs too many remote calls");

    struct buffer line = {0};
    json_t *request =
        json_pack("{sssisssO*}", "jsonrpc", "2.0", "id", 1, "method", method, "params", params);
    const bool fits = message_put(&line, request);
    json_decref(request);
    if (!fits)
        return reply_error(RPC_LIMIT, "the request is too large for a link");
    struct call *call = malloc(sizeof *call);
    CHECK(call != NULL);
    *call = (struct call){
        .invocation = {.path = message_text(grant->record, "path"),
                       .owner = (uid_t)json_integer_value(json_object_get(grant->record, "owner")),
                       .user = user_of(grant),
                       .token = json_incref(target),
                       .request = line,
                       .done = on_done},
        .session = session,
        .next = session->calls,
        .id = json_incref(id),
        .released = strcmp(method, "rpc.release") == 0 ? json_string(handle) : NULL,
        .describes = strcmp(method, "rpc.describe") == 0};
    session->calls = call;
    invocation_count++;
    grant->invocation_count++;
    invocation_start(&call->invocation);
    return NULL;
}

/* At most LINK_CALLS_MAX calls lack an acknowledged reply. That bounds the kept replies. */
static bool may_call(const struct session *session)
{
    return session->call_count - session->reply_count < LINK_CALLS_MAX &&
           session->reply_ends[session->call_count % LINK_CALLS_MAX] <= session->stream.acked;
}

static bool take_call(struct session *session)
{
    json_t *message = message_take(&session->stream.input, RELAYED_BYTES_MAX);
    json_t *id = json_object_get(message, "id");
    const bool is_valid = json_is_integer(id) && may_call(session);
    if (is_valid) {
        session->call_count++;
        json_t *reply = start(session, id, message);
        if (reply != NULL)
            answer(session, id, reply);
    }
    json_decref(message);
    return is_valid;
}

static const char *on_frame(struct peer *peer, const struct frame *frame)
{
    struct session *session = peer->owner, **all = session->grant->sessions;
    /* Unlike a hello, which may be a delayed one, a frame shows which instance of a link lives. */
    for (size_t i = 0; session->stream.received == 0 && i < GRANT_SESSIONS_MAX; i++) {
        if (all[i] != NULL && all[i] != session && all[i]->link == session->link)
            end(&all[i]);
    }
    session->used_ms = loop_now_ms();
    session->is_broken = !stream_receive(&session->stream, frame);
    while (!session->is_broken && buffer_line(&session->stream.input) > 0)
        session->is_broken = !take_call(session);
    return session->is_broken ? "protocol error" : NULL;
}

static void on_closed(struct peer *peer, const char *reason)
{
    struct session *session = peer->owner;
    (void)reason;
    session->peer = NULL;
}

static struct session **find_place(struct grant *grant, uint64_t instance)
{
    struct session **oldest = grant->sessions;
    for (struct session **at = grant->sessions; at < grant->sessions + GRANT_SESSIONS_MAX; at++) {
        if (*at != NULL && (*at)->instance == instance)
            return at;
        if (*at == NULL || (*oldest != NULL && (*at)->used_ms < (*oldest)->used_ms))
            oldest = at;
    }
    end(oldest);
    return oldest;
}

const char *session_attach(struct grant *grant, struct peer *peer, const struct hello *hello)
{
    static const struct peer_handlers handlers = {.frame = on_frame, .closed = on_closed};
    struct session **place = find_place(grant, hello->instance), *session = *place;
    if (session != NULL && hello->attempt <= session->attempt)
        return "a later connection exists";
    if (session == NULL || session->is_broken || hello->session != session->number ||
        !stream_resume(&session->stream, hello->received)) {
        end(place);
        session = *place = malloc(sizeof *session);
        CHECK(session != NULL);
        *session = (struct session){.grant = grant,
                                    .number = keys_random_number(),
                                    .link = hello->link,
                                    .instance = hello->instance};
    }
    peer_free(session->peer);
    session->peer = peer;
    session->attempt = hello->attempt;
    session->used_ms = loop_now_ms();
    peer->owner = session;
    peer->handlers = &handlers;
    peer->stream = &session->stream;
    peer->watch.due_ms = 0;
    peer_greet(peer, FRAME_WELCOME, session->number, session->stream.received);
    return NULL;
}

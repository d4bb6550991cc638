#include "objects/programs/relay/link.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "include/check.h"
#include "objects/programs/relay/handles.h"
#include "objects/programs/relay/keys.h"
#include "objects/programs/relay/limits.h"
#include "objects/programs/relay/store.h"

#define REVOKED "the grant is revoked"

struct link_call {
    struct link_call *next;
    struct caller *caller; /* NULL: it is gone */
    json_int_t id;
    uid_t user;
    struct buffer line; /* empty once it is in the stream */
};

static void finish(struct link *link, struct link_call **place, json_t *reply)
{
    struct link_call *call = *place;
    if (call->caller != NULL)
        caller_answer(call->caller, reply);
    else
        json_decref(reply);
    *place = call->next;
    link->call_count--;
    buffer_free(&call->line);
    free(call);
}

/* Calls are sent in order, so those in the stream come first. */
static void lose_session(struct link *link, const char *why)
{
    while (link->calls != NULL && link->calls->line.bytes == 0)
        finish(link, &link->calls, reply_error(RPC_LOST, "%s; the call ran at most once", why));
    stream_free(&link->stream);
    link->session = 0;
}

static void fail_all(struct link *link, enum rpc_error unsent, const char *why)
{
    lose_session(link, why);
    while (link->calls != NULL)
        finish(link, &link->calls, reply_error(unsent, "%s", why));
}

/* --- References --- */

static bool to_token(void *context, json_t *string)
{
    const struct link *link = context;
    char token[64];
    (void)snprintf(token, sizeof token, "%s.%.32s", link->server, message_string(string));
    return handle_is_authentic(link->digest, message_string(string)) &&
           json_string_set(string, token) == 0;
}

static bool to_handle(void *context, json_t *string)
{
    const struct link *link = context;
    const char *token = message_string(string);
    const size_t dot = strlen(link->server);
    return strncmp(token, link->server, dot) == 0 && token[dot] == '.' &&
           handle_is_authentic(link->digest, token + dot + 1) &&
           json_string_set(string, token + dot + 1) == 0;
}

/* --- The connection --- */

static bool take_reply(struct link *link)
{
    json_t *message = message_take(&link->stream.input, RELAYED_BYTES_MAX);
    const json_int_t id = json_integer_value(json_object_get(message, "id"));
    json_t *reply = reply_from(message);
    struct link_call **place = &link->calls;
    while (*place != NULL && (*place)->id != id)
        place = &(*place)->next;
    if (*place == NULL || reply_code(reply) == RPC_REPLACED ||
        !message_translate(reply, to_token, link)) {
        json_decref(reply);
        return false;
    }
    finish(link, place, reply);
    return true;
}

static bool take_welcome(struct link *link, const struct frame *frame)
{
    if (memcmp(&link->session, frame->data, sizeof link->session) != 0)
        lose_session(link, "the other cluster was rolled back, or its relay restarted");
    memcpy(&link->session, frame->data, sizeof link->session);
    link->peer->stream = &link->stream;
    link->problem = NULL;
    link->delay_ms = 0;
    return stream_resume(&link->stream, frame->received);
}

static const char *on_frame(struct peer *peer, const struct frame *frame)
{
    struct link *link = peer->owner;
    link->timer.due_ms = link->heard_ms = loop_now_ms();
    peer->watch.due_ms = 0;
    link->is_revoked = frame->kind == FRAME_REFUSED;
    if (link->is_revoked) {
        fail_all(link, RPC_GONE, REVOKED);
        link->delay_ms = 0;
        return REVOKED;
    }
    bool is_valid = peer->stream != NULL
                        ? stream_receive(&link->stream, frame)
                        : frame->kind == FRAME_WELCOME && take_welcome(link, frame);
    while (is_valid && buffer_line(&link->stream.input) > 0)
        is_valid = take_reply(link);
    if (is_valid)
        return NULL;
    fail_all(link, RPC_LOST, "the other cluster broke the protocol");
    return "protocol error";
}

static void back_off(struct link *link, const char *reason)
{
    link->peer = NULL;
    link->problem = reason;
    link->timer.due_ms = link->retry_ms = loop_now_ms() + link->delay_ms;
    link->delay_ms = link->delay_ms == 0 ? RETRY_MS_MIN : 2 * link->delay_ms;
    if (link->delay_ms > RETRY_MS_MAX)
        link->delay_ms = RETRY_MS_MAX;
}

static void on_closed(struct peer *peer, const char *reason)
{
    back_off(peer->owner, reason);
}

static void connect_peer(struct link *link)
{
    static const struct peer_handlers handlers = {.frame = on_frame, .closed = on_closed};
    const struct hello hello = {.link = link->id ^ store_cluster_number(),
                                .instance = link->instance,
                                .attempt = ++link->attempt,
                                .session = link->session,
                                .received = link->stream.received};
    link->peer =
        peer_connect(message_text(link->record, "address"), &link->token, hello, &handlers);
    if (link->peer != NULL)
        link->peer->owner = link;
    else
        back_off(link, strerror(errno));
}

static void transmit(struct link *link)
{
    const uint64_t silence_ms = loop_now_ms() - link->heard_ms;
    bool pings = silence_ms >= PING_MS;
    for (struct link_call *call = link->calls; call != NULL; call = call->next) {
        if (silence_ms < FRESH_MS) {
            buffer_add(&link->stream.output, call->line.data, call->line.bytes);
            buffer_free(&call->line);
        }
        pings |= call->line.bytes > 0;
    }
    link->stream.owes_ping |= pings;
    if (pings)
        link->peer->watch.due_ms = loop_now_ms() + ANSWER_MS;
    else
        link->timer.due_ms = link->heard_ms + PING_MS;
    peer_flush(link->peer);
}

static void on_timer(void *owner, int revents)
{
    struct link *link = owner;
    (void)revents;
    if (link->calls == NULL)
        return;
    if (link->peer == NULL && loop_now_ms() < link->retry_ms)
        link->timer.due_ms = link->retry_ms;
    else if (link->peer == NULL)
        connect_peer(link);
    else if (link->peer->watch.due_ms == 0) /* no handshake or ping is in progress */
        transmit(link);
}

/* --- Callers --- */

static bool has_room(const struct link *link, uid_t user)
{
    unsigned same = 0;
    for (const struct link_call *call = link->calls; call != NULL; call = call->next)
        same += call->user == user;
    return user == 0 ? link->call_count < LINK_CALLS_MAX
                     : same < USER_CALLS_MAX && link->call_count < LINK_CALLS_MAX - USER_CALLS_MAX;
}

static json_t *enqueue(struct link *link, struct caller *caller, json_t *message)
{
    struct link_call **place = &link->calls;
    struct buffer line = {0};
    if (!has_room(link, caller->user))
        return reply_error(RPC_LIMIT, "too many calls are waiting on this link");
    if (!message_translate(message, to_handle, link))
        return reply_error(RPC_PARAMS,
                           "an argument is nested too deeply, or is a reference that did "
                           "not come through this link; grant and link that object instead");
    if (!message_put(&line, message))
        return reply_error(RPC_LIMIT, "the request is too large for a link");
    while (*place != NULL)
        place = &(*place)->next;
    *place = malloc(sizeof **place);
    CHECK(*place != NULL);
    **place = (struct link_call){
        .caller = caller, .user = caller->user, .id = link->last_call, .line = line};
    link->call_count++;
    link->timer.due_ms = loop_now_ms();
    return NULL;
}

static json_t *on_request(struct caller *caller, const char *method, json_t *params)
{
    struct link *link = caller->listener->owner;
    if (link->is_cloned)
        return reply_error(RPC_GONE,
                           "this cluster is a clone; `eidolon object link` enables the link");
    if (strcmp(method, "rpc.open") == 0) {
        if (!to_handle(link, json_array_get(params, 0)))
            return reply_error(RPC_GONE, "there is no such reference");
        json_decref(caller->target);
        caller->target = json_incref(json_array_get(params, 0));
        return reply_result(json_null());
    }
    if (caller->listener->needs_open && caller->target == NULL)
        return reply_error(RPC_DENIED, "call rpc.open first");
    if (strcmp(method, "rpc.release") == 0 && caller->user != 0)
        return reply_error(RPC_DENIED, "only root may release a reference of a link");
    json_t *message = json_pack("{sI ss sO* sO*}", "id", ++link->last_call, "method", method,
                                "params", params, "target", caller->target);
    json_t *refusal = enqueue(link, caller, message);
    json_decref(message);
    return refusal;
}

static void on_abandon(struct caller *caller)
{
    struct link *link = caller->listener->owner;
    struct link_call **place = &link->calls;
    while ((*place)->caller != caller)
        place = &(*place)->next;
    (*place)->caller = NULL;
    if ((*place)->line.bytes > 0)
        finish(link, place, NULL);
}

/* --- The link --- */

void link_init(struct link *link)
{
    link->name = (struct listener){.request = on_request, .abandon = on_abandon, .owner = link};
    link->references = link->name;
    link->references.needs_open = true;
    link->instance = keys_random_number();
    link->timer = (struct watch){.fd = -1, .ready = on_timer, .owner = link};
    loop_add(&link->timer);
}

void link_reconnect(struct link *link)
{
    peer_free(link->peer);
    link->delay_ms = 0;
    link->is_revoked = false;
    back_off(link, NULL);
}

void link_restart(struct link *link)
{
    listener_lose_requests(&link->name);
    listener_lose_requests(&link->references);
    link_reconnect(link);
    fail_all(link, RPC_LOST, "this cluster was rolled back");
    link->instance = keys_random_number();
}

void link_end(struct link *link)
{
    peer_free(link->peer);
    fail_all(link, RPC_GONE, "the link was removed");
    listener_close(&link->name);
    listener_close(&link->references);
    loop_remove(&link->timer);
}

static const char *on_test_frame(struct peer *peer, const struct frame *frame)
{
    (void)peer;
    return frame->kind == FRAME_WELCOME ? "" : "the grant is revoked, or the token is wrong";
}

static void on_test_closed(struct peer *peer, const char *reason)
{
    *(const char **)peer->owner = reason;
}

const char *link_test(const char *address, const struct token *token)
{
    static const struct peer_handlers handlers = {.frame = on_test_frame, .closed = on_test_closed};
    const char *reason = NULL;
    struct peer *peer = peer_connect(address, token, (struct hello){0}, &handlers);
    if (peer == NULL)
        return strerror(errno);
    peer->owner = &reason;
    while (reason == NULL) {
        loop_wait();
        loop_dispatch();
    }
    return *reason == 0 ? NULL : reason;
}

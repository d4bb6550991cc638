#include "objects/programs/relay/callers.h"

#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "include/check.h"
#include "objects/programs/relay/limits.h"
#include "objects/programs/relay/sockets.h"

static struct caller *callers;

static void free_caller(struct caller *caller)
{
    struct caller **place = &callers;
    while (*place != caller)
        place = &(*place)->next;
    *place = caller->next;
    caller->watch.fd = caller->fd;
    loop_remove(&caller->watch);
    buffer_free(&caller->input);
    buffer_free(&caller->output);
    buffer_free(&caller->batch);
    json_decref(caller->id);
    json_decref(caller->target);
    free(caller);
}

void caller_answer(struct caller *caller, json_t *reply)
{
    if (caller->id == NULL) {
        json_decref(reply);
    } else if (caller->is_in_batch) {
        buffer_add(&caller->output, caller->has_batch_reply ? "," : "[", 1);
        reply_put(&caller->output, reply, caller->id);
        caller->output.data[caller->output.bytes - 1] = ' ';
        caller->has_batch_reply = true;
    } else {
        reply_put(&caller->output, reply, caller->id);
    }
    if (caller->is_in_batch && caller->batch.bytes == 0) {
        buffer_add(&caller->output, "]\n", caller->has_batch_reply ? 2 : 0);
        caller->is_in_batch = caller->has_batch_reply = false;
    }
    json_decref(caller->id);
    caller->id = NULL;
    caller->is_waiting = false;
    caller->watch.due_ms = loop_now_ms();
}

static void refuse(struct caller *caller, enum rpc_error code, const char *text)
{
    if (caller->id == NULL)
        caller->id = json_null();
    caller_answer(caller, reply_error(code, "%s", text));
}

static void take_request(struct caller *caller, json_t *request)
{
    json_t *id = json_object_get(request, "id"), *params = json_object_get(request, "params");
    const bool is_id_valid = id == NULL || json_is_null(id) || json_is_number(id) ||
                             (json_is_string(id) && json_string_length(id) <= REQUEST_ID_BYTES_MAX);
    caller->id = is_id_valid ? json_incref(id) : NULL;
    if (!is_id_valid || strcmp(message_text(request, "jsonrpc"), "2.0") != 0 ||
        !json_is_string(json_object_get(request, "method")) ||
        (params != NULL && !json_is_array(params) && !json_is_object(params))) {
        refuse(caller, RPC_REQUEST, "invalid JSON-RPC 2.0 request");
        return;
    }
    if (caller->is_lost) {
        caller_answer(caller, reply_error(RPC_LOST, "this cluster was rolled back"));
        return;
    }
    caller->is_waiting = true;
    json_t *reply = caller->listener->request(caller, message_text(request, "method"), params);
    if (reply != NULL)
        caller_answer(caller, reply);
}

static void take_batch(struct caller *caller, const json_t *batch)
{
    bool fits = json_array_size(batch) <= BATCH_MAX;
    for (size_t i = 0; fits && i < json_array_size(batch); i++)
        fits = message_put(&caller->batch, json_array_get(batch, i));
    caller->is_in_batch = fits;
    if (!fits) {
        buffer_free(&caller->batch);
        refuse(caller, RPC_LIMIT, "the batch is too large");
    }
}

static void count_input(struct caller *caller, size_t bytes)
{
    caller->is_lost = caller->lost_bytes > 0;
    caller->lost_bytes -= bytes < caller->lost_bytes ? bytes : caller->lost_bytes;
}

static void take_line(struct caller *caller)
{
    if (!caller->is_in_batch)
        count_input(caller, buffer_line(&caller->input));
    json_t *message =
        message_take(caller->is_in_batch ? &caller->batch : &caller->input, PARSED_BYTES_MAX);
    if (message == NULL)
        refuse(caller, RPC_PARSE, "invalid JSON, or too many values for a link");
    else if (json_array_size(message) > 0 && !caller->is_in_batch)
        take_batch(caller, message);
    else
        take_request(caller, message);
    json_decref(message);
}

static bool has_line(struct caller *caller)
{
    return caller->listener != NULL && (caller->is_in_batch || buffer_line(&caller->input) > 0);
}

/* The rest of an oversized request is read and discarded, so that its sender gets the error. */
static void receive(struct caller *caller)
{
    struct buffer *input = &caller->input;
    caller->has_input_ended = !buffer_read(input, caller->fd);
    if (caller->has_input_ended && input->bytes > 0)
        buffer_add(input, "\n", 1);
    const size_t line = buffer_line(input), bytes = line > 0 ? line : input->bytes;
    if (caller->listener->needs_open && caller->target == NULL && bytes > UNOPENED_BYTES_MAX) {
        caller->has_input_ended = true;
        buffer_free(input);
        refuse(caller, RPC_LIMIT, "call rpc.open first");
    } else if (caller->is_discarding || !buffers_admit(bytes)) {
        buffer_drop(input, bytes);
        count_input(caller, bytes);
        caller->is_discarding = line == 0;
        if (line > 0)
            refuse(caller, RPC_LIMIT, "the request is too large for a link");
    }
}

static bool is_ready(const struct caller *caller)
{
    return !caller->is_waiting && caller->output.bytes == 0;
}

/* Takes at most one request, so that callers take turns. Notifications run even after a hangup. */
static void on_ready(void *owner, int revents)
{
    struct caller *caller = owner;
    caller->has_hung_up |= (revents & (POLLHUP | POLLERR)) != 0;
    if (revents != 0 && is_ready(caller) && !has_line(caller) && !caller->has_input_ended)
        receive(caller);
    if (is_ready(caller) && has_line(caller))
        take_line(caller);
    if (!buffer_send(&caller->output, caller->fd))
        buffer_free(&caller->output);
    if (caller->is_waiting && caller->has_hung_up && caller->id != NULL) {
        caller->listener->abandon(caller);
        free_caller(caller);
    } else if (is_ready(caller) && !has_line(caller) && caller->has_input_ended) {
        free_caller(caller);
    } else {
        caller->watch.fd = caller->is_waiting && caller->has_hung_up ? -1 : caller->fd;
        caller->watch.events = (short)(is_ready(caller)     ? POLLIN
                                       : caller->is_waiting ? 0
                                                            : POLLOUT);
        caller->watch.due_ms = is_ready(caller) && has_line(caller) ? loop_now_ms() : 0;
    }
}

static bool admits(const struct listener *listener, uid_t user)
{
    unsigned all = 0, same = 0;
    for (const struct caller *caller = callers; caller != NULL; caller = caller->next) {
        all++;
        same += caller->user == user;
    }
    if (user != 0)
        return all < CALLERS_MAX / 2 && same < USER_CALLERS_MAX;
    return all < (listener->is_reserved ? CALLERS_MAX + USER_CALLERS_MAX : CALLERS_MAX);
}

static void on_connection(void *owner, int revents)
{
    struct listener *listener = owner;
    (void)revents;
    const int fd = loop_accept(&listener->watch);
    if (fd < 0)
        return;
    const uid_t user = socket_peer(fd);
    const bool is_admitted = admits(listener, user);
    struct caller *caller = malloc(sizeof *caller);
    CHECK(caller != NULL);
    *caller =
        (struct caller){.listener = listener,
                        .user = user,
                        .next = callers,
                        .fd = fd,
                        .watch = {.fd = fd, .events = POLLIN, .ready = on_ready, .owner = caller}};
    callers = caller;
    loop_add(&caller->watch);
    if (!is_admitted) {
        refuse(caller, RPC_LIMIT, "too many connections to links");
        (void)buffer_send(&caller->output, fd);
        free_caller(caller);
    }
}

bool listener_open(struct listener *listener, int fd)
{
    if (fd < 0)
        return false;
    if (listener->is_open)
        loop_remove(&listener->watch);
    listener->watch =
        (struct watch){.fd = fd, .events = POLLIN, .ready = on_connection, .owner = listener};
    loop_add(&listener->watch);
    listener->is_open = true;
    return true;
}

void listener_close(struct listener *listener)
{
    for (struct caller *caller = callers; caller != NULL; caller = caller->next) {
        if (caller->listener != listener)
            continue;
        CHECK(!caller->is_waiting);
        caller->listener = NULL;
        caller->has_input_ended = true;
        caller->watch.due_ms = loop_now_ms();
    }
    if (listener->is_open)
        loop_remove(&listener->watch);
    listener->is_open = false;
}

void listener_lose_requests(struct listener *listener)
{
    for (struct caller *caller = callers; caller != NULL; caller = caller->next) {
        int unread = 0;
        if (caller->listener != listener)
            continue;
        /* The unread input of an idle caller may be the new request that has woken the relay. */
        if (!is_ready(caller) || has_line(caller))
            (void)ioctl(caller->fd, FIONREAD, &unread);
        caller->lost_bytes = caller->input.bytes + (size_t)unread;
        caller->is_lost = true;
    }
}

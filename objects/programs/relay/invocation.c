#include "objects/programs/relay/invocation.h"

#include <errno.h>
#include <unistd.h>

#include "objects/programs/relay/limits.h"
#include "objects/programs/relay/sockets.h"

/* The connection of the last call by a path. Connecting costs more than a call. */
static struct {
    struct watch watch;
    ino_t inode; /* 0: there is none */
    uid_t user;
} spare;

static void drop_spare(void *owner, int revents)
{
    (void)owner, (void)revents;
    if (spare.inode != 0)
        loop_remove(&spare.watch);
    spare.inode = 0;
}

static void keep_spare(struct invocation *call)
{
    if (call->inode == 0 || call->input.bytes > 0)
        return;
    drop_spare(NULL, 0);
    spare.watch = (struct watch){.fd = call->watch.fd,
                                 .events = POLLIN,
                                 .due_ms = loop_now_ms() + SPARE_MS,
                                 .ready = drop_spare};
    spare.inode = call->inode;
    spare.user = call->user;
    loop_add(&spare.watch);
    call->watch.fd = -1;
}

static bool take_spare(struct invocation *call)
{
    struct stat facts;
    const bool is_granted = call->token == NULL && socket_stat(call->path, &facts) &&
                            facts.st_uid == call->owner && facts.st_nlink == 1;
    call->inode = is_granted ? facts.st_ino : 0;
    if (call->inode == 0 || call->inode != spare.inode || call->user != spare.user)
        return false;
    call->watch.fd = spare.watch.fd;
    spare.watch.fd = -1;
    drop_spare(NULL, 0);
    return true;
}

/* The functions that return json_t return the final reply, or NULL while the call continues. */

static json_t *repeat(struct invocation *call)
{
    if (++call->replacements > REPLACEMENTS_MAX)
        return reply_error(RPC_GONE, "the granted object's server does not accept the call");
    close(call->watch.fd);
    call->watch.fd = -1;
    call->watch.due_ms = loop_now_ms();
    buffer_free(&call->input);
    buffer_free(&call->output);
    return NULL;
}

static json_t *transmit(struct invocation *call)
{
    if (!buffer_send(&call->output, call->watch.fd)) {
        /* A server may run a request that lacks only its newline. */
        return call->is_opening || call->output.bytes > 1
                   ? repeat(call)
                   : reply_error(RPC_LOST, "the granted object's server ended during the call");
    }
    call->watch.events = call->output.bytes > 0 ? POLLOUT : POLLIN;
    return NULL;
}

static json_t *send_request(struct invocation *call)
{
    call->is_opening = false;
    buffer_add(&call->output, call->request.data, call->request.bytes);
    return transmit(call);
}

static json_t *begin(struct invocation *call)
{
    if (take_spare(call))
        return send_request(call);
    socket_appear_as(call->user);
    call->watch.fd = call->token != NULL ? reference_connect(message_string(call->token))
                                         : socket_connect(call->path, call->owner);
    socket_appear_as(0);
    if (call->watch.fd < 0 && errno == ECONNREFUSED && call->replacements == 0)
        return repeat(call);                     /* the server may just have been replaced */
    if (call->watch.fd < 0 && errno == EAGAIN) { /* the server's backlog is full */
        static uint64_t turn_ms;
        turn_ms = (turn_ms > loop_now_ms() ? turn_ms : loop_now_ms()) + BACKLOG_MS;
        call->watch.due_ms = turn_ms;
        return NULL;
    }
    if (call->watch.fd < 0)
        return reply_error(RPC_GONE, "the granted object is gone: %s", socket_error(errno));
    if (call->token == NULL)
        return send_request(call);
    json_t *request = json_pack("{sssisss[O]}", "jsonrpc", "2.0", "id", 0, "method", "rpc.open",
                                "params", call->token);
    (void)message_put(&call->output, request);
    json_decref(request);
    call->is_opening = true;
    return transmit(call);
}

static json_t *receive(struct invocation *call)
{
    if (!buffer_read(&call->input, call->watch.fd))
        return call->is_opening
                   ? repeat(call)
                   : reply_error(RPC_LOST, "the granted object's server ended during the call");
    if (!buffers_admit(call->input.bytes))
        return reply_error(RPC_RESULT, "the result is too large for a link");
    if (buffer_line(&call->input) == 0)
        return NULL;
    json_t *reply = reply_from(message_take(&call->input, PARSED_BYTES_MAX));
    const json_int_t code = reply_code(reply);
    if (code == 0 && !call->is_opening)
        keep_spare(call);
    if (code != RPC_REPLACED && !call->is_opening)
        return reply;
    json_decref(reply); /* an error of rpc.open might quote the token */
    if (code == RPC_REPLACED)
        return repeat(call);
    if (code == RPC_LIMIT)
        return reply_error(RPC_LIMIT, "the reference's server has reached a limit");
    return code == 0 ? send_request(call) : reply_error(RPC_GONE, "the reference is revoked");
}

static void on_ready(void *owner, int revents)
{
    struct invocation *call = owner;
    json_t *reply = revents == 0             ? begin(call)
                    : call->output.bytes > 0 ? transmit(call)
                                             : receive(call);
    if (reply != NULL)
        call->done(call, reply);
}

void invocation_start(struct invocation *invocation)
{
    invocation->watch = (struct watch){.fd = -1, .ready = on_ready, .owner = invocation};
    loop_add(&invocation->watch);
    on_ready(invocation, 0);
}

void invocation_end(struct invocation *invocation)
{
    loop_remove(&invocation->watch);
    json_decref(invocation->token);
    buffer_free(&invocation->request);
    buffer_free(&invocation->input);
    buffer_free(&invocation->output);
}

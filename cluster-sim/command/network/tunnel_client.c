#include "cluster-sim/command/network/tunnel_client.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/limits.h"
#include "cluster-sim/command/network/peer.h"

/* PROTOCOL.mux: each message begins with its length and its type. */
#define MUX_VERSION 4u
#define MUX_HELLO 0x00000001u
#define MUX_NEW_STDIO_FORWARD 0x10000008u
#define MUX_SESSION_OPENED 0x80000006u

enum {
    FLOW_BYTES = 65536,
    LOOK_PAUSE_FIRST_MS = 200,
    LOOK_PAUSE_MOST_MS = 10000,
};

/* --- Ends --- */

static void close_one(int *descriptor)
{
    if (*descriptor >= 0) {
        close(*descriptor);
    }
    *descriptor = -1;
}

void tunnel_client_wait_again(struct tunnel_client *client)
{
    close_one(&client->control);
    close_one(&client->in.to);
    close_one(&client->out.from);
    client->state = TUNNEL_WAITING;
}

static void release(struct tunnel_client *client)
{
    tunnel_client_wait_again(client);
    close_one(&client->socket);
    client->state = TUNNEL_FREE;
}

void tunnel_client_reset(struct tunnel_client *client)
{
    const struct linger at_once = {.l_onoff = 1, .l_linger = 0};
    (void)setsockopt(client->socket, SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once);
    release(client);
}

void tunnel_client_begin(struct tunnel_client *client, int socket, const struct forward_rule *rule,
                         uint64_t now_ms)
{
    *client = (struct tunnel_client){.state = TUNNEL_WAITING,
                                     .rule = *rule,
                                     .socket = socket,
                                     .control = -1,
                                     .control_index = -1,
                                     .in = {.from = socket, .to = -1, .poll_index = -1},
                                     .out = {.from = -1, .to = socket, .poll_index = -1},
                                     .deadline_ms = now_ms + COMMAND_CONNECTION_OPENING_MS,
                                     .look_ms = now_ms + LOOK_PAUSE_FIRST_MS,
                                     .look_pause_ms = LOOK_PAUSE_FIRST_MS};
}

/* --- Asking ssh for the way --- */

struct message {
    size_t bytes;
    uint8_t data[64 + SCREEN_USER_BYTES_MAX];
};

static void put_number(struct message *message, uint32_t number)
{
    uint32_t ordered = htonl(number);
    memcpy(message->data + message->bytes, &ordered, sizeof ordered);
    message->bytes += sizeof ordered;
}

static void put_text(struct message *message, const char *text)
{
    size_t bytes = strlen(text);
    put_number(message, (uint32_t)bytes);
    memcpy(message->data + message->bytes, text, bytes);
    message->bytes += bytes;
}

static uint32_t number_at(const uint8_t *from)
{
    uint32_t number;
    memcpy(&number, from, sizeof number);
    return ntohl(number);
}

/* Both greetings at once: neither side waits for the other's. */
static bool send_request(int control, const struct forward_rule *rule)
{
    char screen[SCREEN_USER_BYTES_MAX + sizeof "." SCREEN_HOST];
    (void)snprintf(screen, sizeof screen, "%s." SCREEN_HOST, rule->screen);
    struct message request = {.bytes = 0}, all = {.bytes = 0};
    put_number(&request, MUX_NEW_STDIO_FORWARD);
    put_number(&request, 0);
    put_text(&request, "");
    put_text(&request, forward_rule_is_screen(rule) ? screen : "localhost");
    put_number(&request, rule->port);
    put_number(&all, 2 * sizeof(uint32_t));
    put_number(&all, MUX_HELLO);
    put_number(&all, MUX_VERSION);
    put_number(&all, (uint32_t)request.bytes);
    memcpy(all.data + all.bytes, request.data, request.bytes);
    return file_write_all(control, all.data, all.bytes + request.bytes) == 0;
}

static bool send_descriptor(int control, int descriptor)
{
    union {
        struct cmsghdr header;
        char bytes[CMSG_SPACE(sizeof(int))];
    } attached = {.header = {.cmsg_len = CMSG_LEN(sizeof(int)),
                             .cmsg_level = SOL_SOCKET,
                             .cmsg_type = SCM_RIGHTS}};
    char nothing = 0;
    struct iovec data = {.iov_base = &nothing, .iov_len = 1};
    const struct msghdr message = {.msg_iov = &data,
                                   .msg_iovlen = 1,
                                   .msg_control = &attached,
                                   .msg_controllen = sizeof attached};
    memcpy(CMSG_DATA(&attached.header), &descriptor, sizeof descriptor);
    return sendmsg(control, &message, MSG_NOSIGNAL) == 1;
}

bool tunnel_client_ask(struct tunnel_client *client, const char *control_path)
{
    int in[2] = {-1, -1}, out[2] = {-1, -1};
    int control = unix_connect(control_path);
    if (control < 0) {
        return false;
    }
    bool asked = pipe2(in, O_CLOEXEC | O_NONBLOCK) == 0 &&
                 pipe2(out, O_CLOEXEC | O_NONBLOCK) == 0 && send_request(control, &client->rule) &&
                 send_descriptor(control, in[0]) && send_descriptor(control, out[1]);
    close_one(&in[0]); /* ssh alone has these ends, so that theirs is seen */
    close_one(&out[1]);
    client->control = control;
    client->in.to = in[1];
    client->out.from = out[0];
    client->answer_bytes = 0;
    client->state = TUNNEL_OPENING;
    if (!asked) {
        tunnel_client_wait_again(client);
    }
    return true;
}

/* The next whole message: its type, and what follows that. False: it is not there yet. */
static bool next_message(const struct tunnel_client *client, size_t *at, uint32_t *type,
                         uint32_t *detail)
{
    size_t left = client->answer_bytes - *at;
    if (left < 12 || left - 4 < number_at(client->answer + *at)) {
        return false;
    }
    *type = number_at(client->answer + *at + 4);
    *detail = number_at(client->answer + *at + 8);
    *at += 4 + number_at(client->answer + *at);
    return true;
}

/* ssh greets, then says whether the world has opened the way. */
static void take_answer(struct tunnel_client *client)
{
    size_t room = sizeof client->answer - client->answer_bytes, at = 0;
    uint32_t type, detail;
    ssize_t got = read(client->control, client->answer + client->answer_bytes, room);
    if (got < 0 && (errno == EAGAIN || errno == EINTR)) {
        return;
    }
    if (got <= 0) {
        tunnel_client_wait_again(client); /* ssh has ended */
        return;
    }
    client->answer_bytes += (size_t)got;
    if (next_message(client, &at, &type, &detail) && (type != MUX_HELLO || detail != MUX_VERSION)) {
        tunnel_client_reset(client);
    } else if (at > 0 && next_message(client, &at, &type, &detail)) {
        if (type == MUX_SESSION_OPENED) {
            client->state = TUNNEL_OPEN;
        } else {
            tunnel_client_reset(client); /* nobody listens at that port */
        }
    }
}

/* --- Bytes --- */

/* Returns 0, or the errno value of what broke. */
static int move(struct tunnel_flow *flow, const struct poll_set *set)
{
    if (flow->over || poll_set_result(set, flow->poll_index) == 0) {
        return 0;
    }
    ssize_t got =
        splice(flow->from, NULL, flow->to, NULL, FLOW_BYTES, SPLICE_F_MOVE | SPLICE_F_NONBLOCK);
    if (got < 0 && errno == EAGAIN) {
        flow->full = !flow->full; /* the side that was waited for was ready, so it is the other */
        return 0;
    }
    flow->over = got == 0;
    flow->full = false;
    return got >= 0 || errno == EINTR ? 0 : errno;
}

static void carry(struct tunnel_client *client, const struct poll_set *set, uint64_t now_ms)
{
    bool in_was_over = client->in.over;
    int in = client->control >= 0 ? move(&client->in, set) : 0;
    client->in.over |= in == EPIPE; /* the world reads no more; it may have an answer still */
    if (move(&client->out, set) != 0 || (in != 0 && in != EPIPE)) {
        tunnel_client_reset(client);
        return;
    }
    if (client->in.over && !in_was_over) {
        close_one(&client->in.to);
        client->look_pause_ms = LOOK_PAUSE_FIRST_MS;
        client->look_ms = now_ms + client->look_pause_ms;
    }
    if (client->out.over && client->ended_ms == 0) {
        client->ended_ms = now_ms;
    }
}

/* End of file looks the same whether the world has closed or ssh has died. In the second case the
 * tunnel resets its clients, so wait briefly for that. */
static void look_at_end(struct tunnel_client *client, uint64_t now_ms)
{
    if (client->ended_ms == 0 || now_ms < client->ended_ms + COMMAND_TUNNEL_END_MS) {
        return;
    }
    if (client->out.from >= 0) {
        close_one(&client->out.from);
        (void)shutdown(client->socket, SHUT_WR);
    }
    if (client->in.over || client->control < 0) {
        release(client);
    }
}

/* One that has closed its socket looks like one that has said all and waits. */
static void look_after(struct tunnel_client *client, uint64_t now_ms)
{
    bool may_be_gone = client->state != TUNNEL_OPEN || client->in.over;
    if (!may_be_gone || now_ms < client->look_ms) {
        return;
    }
    client->look_pause_ms = 2 * client->look_pause_ms < LOOK_PAUSE_MOST_MS
                                ? 2 * client->look_pause_ms
                                : LOOK_PAUSE_MOST_MS;
    client->look_ms = now_ms + client->look_pause_ms;
    if (peer_is_gone(client->socket)) {
        release(client);
    }
}

/* --- Rounds --- */

static void fill_flow(struct tunnel_flow *flow, struct poll_set *set)
{
    int waited_for = flow->full ? flow->to : flow->from;
    flow->poll_index =
        flow->over ? -1 : poll_set_add(set, waited_for, flow->full ? POLLOUT : POLLIN);
}

void tunnel_client_fill(struct tunnel_client *client, struct poll_set *set, uint64_t now_ms)
{
    client->in.poll_index = client->out.poll_index = -1;
    client->control_index = poll_set_add(set, client->control, POLLIN);
    if (client->state == TUNNEL_OPEN) {
        fill_flow(&client->out, set);
        if (client->control >= 0) {
            fill_flow(&client->in, set);
        }
        if (client->ended_ms != 0 && client->out.from >= 0) {
            poll_set_wake_at(set, now_ms, client->ended_ms + COMMAND_TUNNEL_END_MS);
        }
    } else {
        poll_set_wake_at(set, now_ms, client->deadline_ms);
    }
    if (client->state != TUNNEL_OPEN || client->in.over) {
        poll_set_wake_at(set, now_ms, client->look_ms);
    }
}

void tunnel_client_serve(struct tunnel_client *client, const struct poll_set *set, uint64_t now_ms)
{
    bool spoke = poll_set_result(set, client->control_index) != 0;
    if (client->state == TUNNEL_OPENING && spoke) {
        take_answer(client);
    } else if (client->state == TUNNEL_OPEN) {
        char more[16];
        if (spoke && read(client->control, more, sizeof more) == 0) {
            close_one(&client->control); /* the way is no more; what it brought is in the pipe */
        }
        carry(client, set, now_ms);
    }
    if (client->state == TUNNEL_OPEN) {
        look_at_end(client, now_ms);
    } else if (client->state != TUNNEL_FREE && now_ms >= client->deadline_ms) {
        tunnel_client_reset(client);
    }
    if (client->state != TUNNEL_FREE) {
        look_after(client, now_ms);
    }
}

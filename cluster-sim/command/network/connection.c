#include "cluster-sim/command/network/connection.h"

#include <errno.h>
#include <linux/sockios.h>
#include <lwip/priv/tcp_priv.h>
#include <lwip/tcp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/network/peer.h"
#include "cluster-sim/command/network/stack.h"
#include "cluster-sim/command/state/cluster.h"

enum {
    /* Ticks of 50 ms, so one second. A busy cluster commits replies late, and duplicates slow it
     * further. After a failover connection_knock retransmits. */
    RETRANSMIT_TICKS_LEAST = 20,
    /* What the far side has taken is made up for in pieces of several segments. */
    ROOM_BYTES_LEAST = 16384,
    /* What each connection may queue. All together may queue one wide window beyond that, because
     * the leader drops frames for which the world's ring has no room. */
    QUEUE_BYTES_SURE = 44 * TCP_MSS,
    QUEUE_BUFFERS_SURE = 96,
    /* lwIP doubles its pause with each retransmission and gives up after some; while the client
     * waits we do neither for ever. */
    RETRANSMISSIONS_COUNTED_MOST = 2,
    LOOK_PAUSE_FIRST_MS = 50,
    LOOK_PAUSE_MOST_MS = 10000,
};

/* --- Ends --- */

/* From now on lwIP ends the far connection by itself, as the kernel does for a process that has
 * closed its socket. */
static void leave_far(struct connection *connection)
{
    struct tcp_pcb *far = connection->far;
    connection->far = NULL;
    if (far != NULL) {
        tcp_arg(far, NULL);
        tcp_err(far, NULL);
        tcp_recv(far, NULL);
        tcp_close(far);
    }
}

static void reset_far(struct connection *connection)
{
    struct tcp_pcb *far = connection->far;
    connection->far = NULL;
    if (far != NULL) {
        tcp_err(far, NULL);
        tcp_abort(far);
    }
}

static void release(struct connection *connection)
{
    close(connection->client);
    free(connection->waiting);
    connection->waiting = NULL;
    connection->client = -1;
    connection->poll_index = -1;
    connection->state = CONNECTION_FREE;
}

static void reset_client(struct connection *connection)
{
    const struct linger at_once = {.l_onoff = 1, .l_linger = 0};
    setsockopt(connection->client, SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once);
    release(connection);
}

static void client_is_gone(struct connection *connection)
{
    reset_far(connection);
    release(connection);
}

/* --- What lwIP calls --- */

static err_t far_received(void *context, struct tcp_pcb *far, struct pbuf *data, err_t error)
{
    struct connection *connection = context;
    (void)far;
    (void)error;
    if (data == NULL) {
        connection->far_ended = true;
        return ERR_OK;
    }
    /* It fits: what waits is what the window was opened for. */
    size_t bytes = data->tot_len;
    LWIP_ASSERT("the far side sends no more than its window",
                connection->waiting_bytes + bytes <= TCP_WND);
    pbuf_copy_partial(data, connection->waiting + connection->waiting_bytes, (u16_t)bytes, 0);
    connection->waiting_bytes += bytes;
    pbuf_free(data);
    return ERR_OK;
}

/* lwIP has freed the connection: it was reset, or both sides have ended and all is acknowledged. */
static void far_lost(void *context, err_t error)
{
    struct connection *connection = context;
    connection->far = NULL;
    if (error != ERR_CLSD) {
        connection->state = CONNECTION_RESET;
        connection->deadline_ms = clock_ms() + COMMAND_CONNECTION_RESET_MS;
    }
}

static err_t far_connected(void *context, struct tcp_pcb *far, err_t error)
{
    struct connection *connection = context;
    (void)error;
    /* The far side has not heard of the connection until it gets our answer: a reset now, and no
     * program there ever sees it. */
    if (peer_is_gone(connection->client)) {
        client_is_gone(connection);
        return ERR_ABRT;
    }
    connection->state = CONNECTION_OPEN;
    connection->look = true;
    connection->look_pause_ms = LOOK_PAUSE_FIRST_MS;
    far->sv = far->rto = RETRANSMIT_TICKS_LEAST;
    return ERR_OK;
}

bool connection_open(struct connection *connection, unsigned forward, int client,
                     uint16_t client_port, const uint8_t address[4], uint16_t port)
{
    struct tcp_pcb *far = NULL;
    uint8_t *waiting = malloc(TCP_WND);
    if (waiting != NULL) {
        far = stack_open(client_port, address, port);
    }
    *connection = (struct connection){.state = CONNECTION_OPENING,
                                      .forward = forward,
                                      .client = client,
                                      .poll_index = -1,
                                      .far = far,
                                      .waiting = waiting,
                                      .deadline_ms = clock_ms() + COMMAND_CONNECTION_OPENING_MS};
    if (far == NULL) {
        reset_client(connection);
        return false;
    }
    tcp_arg(far, connection);
    tcp_recv(far, far_received);
    tcp_err(far, far_lost);
    far->connected = far_connected;
    return true;
}

bool connection_request(struct connection *connection, const char *request,
                        const char *answer_start)
{
    const uint16_t bytes = (uint16_t)strlen(request);
    if (tcp_write(connection->far, request, bytes, TCP_WRITE_FLAG_COPY) == ERR_OK) {
        connection->answer_start = answer_start;
        return true;
    }
    reset_far(connection);
    reset_client(connection);
    return false;
}

void connection_knock(struct connection *connection, bool is_other_node)
{
    if (connection->state == CONNECTION_OPENING) {
        tcp_rexmit_rto(connection->far);
    }
    if (connection->was_probed) {
        connection_probe(connection);
    }
    /* The world's duplicate ACKs reach only active connections, and cost a commit a segment. */
    struct tcp_pcb *far = connection->state == CONNECTION_OPEN ? connection->far : NULL;
    if (far != NULL && far->unacked != NULL &&
        (is_other_node || clock_ms() >= connection->resent_ms + CONNECTION_BURST_MS)) {
        connection->resent_ms = clock_ms();
        tcp_rexmit_rto(far);
    }
}

void connection_probe(struct connection *connection)
{
    if (connection->state == CONNECTION_OPEN && connection->far != NULL) {
        connection->was_probed = true;
        (void)tcp_keepalive(connection->far);
    }
}

/* --- Bytes --- */

/* As tcp_write counts them: a segment that is partly acknowledged is still queued whole. */
static size_t queued_bytes(const struct tcp_pcb *far)
{
    return TCP_SND_BUF - far->snd_buf;
}

/* Its part of the wide window, which it shares with the other connections that send in bulk. */
static size_t queue_bytes_max(const struct tcp_pcb *far)
{
    size_t senders = 1;
    if (queued_bytes(far) < ROOM_BYTES_LEAST || far->snd_wnd <= QUEUE_BYTES_SURE) {
        return QUEUE_BYTES_SURE;
    }
    for (const struct tcp_pcb *other = tcp_active_pcbs; other != NULL; other = other->next) {
        senders += other != far && other->snd_nxt - other->lastack >= ROOM_BYTES_LEAST;
    }
    return LWIP_MAX(TCP_SND_BUF / senders, QUEUE_BYTES_SURE);
}

/* How much the far connection takes now. Its queue is bounded in bytes and in segments. */
static size_t far_room(const struct connection *connection)
{
    const struct tcp_pcb *far = connection->far;
    if (far == NULL || connection->client_ended) {
        return 0;
    }
    const size_t bytes_max = queue_bytes_max(far), buffers = tcp_sndqueuelen(far) + 2u;
    const size_t buffers_max = bytes_max > QUEUE_BYTES_SURE ? TCP_SND_QUEUELEN : QUEUE_BUFFERS_SURE;
    if (buffers >= buffers_max || queued_bytes(far) >= bytes_max) {
        return 0;
    }
    size_t bytes = LWIP_MIN((buffers_max - buffers) * tcp_mss(far), bytes_max - queued_bytes(far));
    return bytes >= ROOM_BYTES_LEAST || far->unsent == NULL ? LWIP_MIN(bytes, QUEUE_BYTES_SURE) : 0;
}

static void read_client(struct connection *connection)
{
    static uint8_t bytes[QUEUE_BYTES_SURE];
    size_t room = far_room(connection);
    ssize_t got = room > 0 ? recv(connection->client, bytes, room, 0) : -1;
    if (room == 0 || (got < 0 && (errno == EAGAIN || errno == EINTR))) {
        return;
    }
    if (got < 0 ||
        (got > 0 && tcp_write(connection->far, bytes, (u16_t)got, TCP_WRITE_FLAG_COPY) != ERR_OK)) {
        client_is_gone(connection); /* or there is no memory */
        return;
    }
    if (got == 0) {
        connection->client_ended = true;
        tcp_shutdown(connection->far, 0, 1);
        return;
    }
    /* A world acknowledges many segments at once, which lwIP's slow start counts as two. */
    struct tcp_pcb *far = connection->far;
    if (far->snd_wnd > QUEUE_BYTES_SURE && (far->flags & (TF_INFR | TF_RTO)) == 0 &&
        queue_bytes_max(far) > QUEUE_BYTES_SURE) {
        far->cwnd = TCP_SND_BUF;
    }
    tcp_output(far);
}

/* A program that says little at a time says the next only when this is acknowledged. */
static void acknowledge(struct tcp_pcb *far)
{
    if ((far->flags & TF_ACK_DELAY) != 0) {
        tcp_ack_now(far);
        tcp_output(far);
    }
}

static void consume_waiting(struct connection *connection, size_t bytes)
{
    connection->waiting_bytes -= bytes;
    memmove(connection->waiting, connection->waiting + bytes, connection->waiting_bytes);
    if (connection->far != NULL && !connection->far_ended) {
        for (size_t done = 0; done < bytes; done += UINT16_MAX) {
            tcp_recved(connection->far, (u16_t)LWIP_MIN(bytes - done, UINT16_MAX));
        }
        acknowledge(connection->far);
    }
}

/* Discards what precedes the answer to connection_request. True: the answer has begun. */
static bool find_answer(struct connection *connection)
{
    static const char mark[] = {COMMAND_LATE_MARK, '\n'};
    const size_t start_bytes = strlen(connection->answer_start);
    while (connection->waiting_bytes > 0) {
        const uint8_t *waiting = connection->waiting;
        const size_t bytes = connection->waiting_bytes;
        if (!connection->answer_is_late &&
            memcmp(waiting, connection->answer_start, LWIP_MIN(bytes, start_bytes)) == 0) {
            return bytes >= start_bytes;
        }
        const uint8_t *found = memmem(waiting, bytes, mark, sizeof mark);
        connection->answer_is_late = found == NULL;
        if (found == NULL) {
            consume_waiting(connection, bytes - (waiting[bytes - 1] == COMMAND_LATE_MARK));
            break;
        }
        consume_waiting(connection, (size_t)(found - waiting) + sizeof mark);
    }
    return false;
}

static void write_client(struct connection *connection)
{
    if (connection->answer_start != NULL && !find_answer(connection)) {
        if (connection->far_ended || connection->far == NULL) {
            connection->waiting_bytes = 0;
        }
        return;
    }
    connection->answer_start = NULL;
    ssize_t put =
        send(connection->client, connection->waiting, connection->waiting_bytes, MSG_NOSIGNAL);
    connection->client_full = put < (ssize_t)connection->waiting_bytes;
    if (put < 0) {
        if (errno != EAGAIN && errno != EINTR) {
            client_is_gone(connection);
        }
        return;
    }
    consume_waiting(connection, (size_t)put);
}

/* --- Rounds --- */

void connection_fill(struct connection *connection, struct poll_set *set, uint64_t now_ms)
{
    short events = connection->client_full ? POLLOUT : 0;
    if (connection->state == CONNECTION_OPENING && !connection->client_hung) {
        events = POLLRDHUP;
    } else if (connection->state == CONNECTION_OPEN && far_room(connection) > 0) {
        events |= POLLIN;
    } else if (connection->state == CONNECTION_RESET) {
        poll_set_wake_at(set, now_ms, now_ms + COMMAND_CONNECTION_RESET_LOOK_MS);
    }
    /* What a broken connection reports cannot be switched off: one that has to wait with it is
     * left out. */
    bool left_out =
        connection->client_hung && events == 0 && connection->state != CONNECTION_OPENING;
    connection->poll_index = left_out ? -1 : poll_set_add(set, connection->client, events);
}

/* The far side is gone. Behind what it sent the client gets a reset, but not before it has all
 * of it: a reset throws away what is under way. */
static void end_reset(struct connection *connection)
{
    int under_way = 0;
    bool all_came = connection->waiting_bytes == 0 &&
                    ioctl(connection->client, SIOCOUTQ, &under_way) == 0 && under_way == 0;
    if (all_came || clock_ms() >= connection->deadline_ms) {
        reset_client(connection);
    }
}

static void serve_bytes(struct connection *connection, short came)
{
    bool broken = (came & (POLLERR | POLLHUP)) != 0;
    connection->client_hung |= broken;
    connection->client_full &= (came & POLLOUT) == 0 && !broken;
    if (connection->state == CONNECTION_OPEN && !connection->client_ended &&
        (connection->look || broken || (came & POLLIN) != 0)) {
        connection->look = false;
        read_client(connection);
    } else if (broken) {
        client_is_gone(connection);
    }
    if (connection->state != CONNECTION_FREE && connection->waiting_bytes > 0 &&
        !connection->client_full) {
        write_client(connection);
    }
}

void connection_serve(struct connection *connection, const struct poll_set *set)
{
    short came = poll_set_result(set, connection->poll_index);
    if (connection->state == CONNECTION_OPENING) {
        if (came & (POLLERR | POLLHUP)) {
            client_is_gone(connection);
        }
        connection->client_hung |= (came & POLLRDHUP) != 0;
        return;
    }
    serve_bytes(connection, came);
    if (connection->state != CONNECTION_FREE && connection->far_ended &&
        connection->waiting_bytes == 0 && !connection->client_got_eof) {
        connection->client_got_eof = true;
        shutdown(connection->client, SHUT_WR);
    }
    if (connection->state == CONNECTION_RESET) {
        end_reset(connection);
    } else if (connection->state == CONNECTION_OPEN && connection->client_got_eof &&
               connection->client_ended) {
        leave_far(connection);
        release(connection);
    }
}

/* A client that has closed its socket looks like one that has sent its last byte and waits for
 * the answer. The far side's program would be left with a connection that nobody holds. */
static void look_after_client(struct connection *connection, uint64_t now_ms)
{
    if (now_ms < connection->look_ms) {
        return;
    }
    connection->look_ms = now_ms + connection->look_pause_ms;
    connection->look_pause_ms = 2 * connection->look_pause_ms < LOOK_PAUSE_MOST_MS
                                    ? 2 * connection->look_pause_ms
                                    : LOOK_PAUSE_MOST_MS;
    if (peer_is_gone(connection->client)) {
        leave_far(connection);
        release(connection);
    }
}

void connection_tick(struct connection *connection, uint64_t now_ms)
{
    struct tcp_pcb *far = connection->far;
    if (connection->state == CONNECTION_OPENING) {
        far->nrtx = 0;
        if (connection->client_hung && peer_is_gone(connection->client)) {
            client_is_gone(connection);
        } else if (now_ms >= connection->deadline_ms) {
            reset_far(connection);
            reset_client(connection);
        }
    } else if (connection->state == CONNECTION_OPEN) {
        if (far != NULL) { /* also for a client that has sent all and waits for the answer */
            far->nrtx = LWIP_MIN(far->nrtx, RETRANSMISSIONS_COUNTED_MOST);
            far->rto = LWIP_MAX(far->rto, RETRANSMIT_TICKS_LEAST);
            far->persist_probe = 0;
        }
        if (connection->client_ended && !connection->far_ended) {
            look_after_client(connection, now_ms);
        }
    }
}

#include "drivers/net/owner_port.h"

#include <string.h>

#include "drivers/limits.h"
#include "drivers/net/net.h"
#include "drivers/timer.h"
#include "include/check.h"

#include "lwip/priv/tcp_priv.h"
#include "lwip/tcp.h"

/* One write queues at most three buffers, and lwIP may split one segment for a small window. */
enum { BUFFERS_BEYOND_SHARE = 4, MSS_MIN = NET_MTU_MIN - 40 };

static_assert(LWIP_OWNER_PCBS > OWNER_HALF_OPEN_MAX + OWNER_CONNECTIONS_MAX, "its share of pcbs");
static_assert(LWIP_OWNER_SEGMENTS > OWNER_HALF_OPEN_MAX + OWNER_SEND_BUFFERS +
                                        OWNER_CONNECTIONS_MAX * BUFFERS_BEYOND_SHARE,
              "its share of segments");

/* Positions count for ever. lwIP refers to `output` until the bytes are acknowledged. */
struct connection {
    bool is_open;        /* the server has its handle */
    bool has_ended;      /* no more input comes */
    struct tcp_pcb *tcp; /* NULL after a reset */
    size_t input_put, input_taken, output_put;
    uint8_t input[OWNER_WINDOW_BYTES], output[OWNER_WINDOW_BYTES];
};

static struct owner_server *server;
static struct tcp_pcb *listener;
static struct connection *connections;
static unsigned connection_count, open_count;

/* --- The server's transport --- */

static size_t contiguous(size_t position, size_t bytes)
{
    return LWIP_MIN(bytes, OWNER_WINDOW_BYTES - position % OWNER_WINDOW_BYTES);
}

static ptrdiff_t read_stream(void *context, int handle, void *buffer, size_t capacity)
{
    (void)context;
    struct connection *connection = &connections[handle];
    const size_t waiting = connection->input_put - connection->input_taken;
    if (connection->tcp == NULL || waiting == 0) {
        return connection->has_ended ? -1 : 0;
    }
    const size_t bytes = LWIP_MIN(waiting, capacity);
    const size_t first = contiguous(connection->input_taken, bytes);
    memcpy(buffer, connection->input + connection->input_taken % OWNER_WINDOW_BYTES, first);
    memcpy((uint8_t *)buffer + first, connection->input, bytes - first);
    connection->input_taken += bytes;
    tcp_recved(connection->tcp, (u16_t)bytes);
    return (ptrdiff_t)bytes;
}

static unsigned count_send_buffers(void)
{
    unsigned count = 0;
    for (unsigned i = 0; i < connection_count; i++) {
        count += connections[i].tcp != NULL ? connections[i].tcp->snd_queuelen : 0u;
    }
    return count;
}

/* A connection with an empty queue may always send one segment, so no client can block another. */
static ptrdiff_t write_stream(void *context, int handle, const void *data, size_t bytes)
{
    (void)context;
    struct connection *connection = &connections[handle];
    struct tcp_pcb *tcp = connection->tcp;
    if (tcp == NULL) {
        return -1;
    }
    net_clock_catch_up();
    const unsigned of_others = count_send_buffers() - tcp->snd_queuelen;
    /* A partly acknowledged segment is retransmitted whole, so its bytes must stay. */
    const size_t used = tcp->snd_lbb - tcp->lastack + tcp->mss;
    const size_t total = LWIP_MIN(bytes, OWNER_WINDOW_BYTES - used);
    size_t done = 0;
    while (done < total &&
           (tcp->snd_queuelen == 0 || of_others + tcp->snd_queuelen < OWNER_SEND_BUFFERS)) {
        const size_t piece = contiguous(connection->output_put, LWIP_MIN(total - done, tcp->mss));
        uint8_t *place = connection->output + connection->output_put % OWNER_WINDOW_BYTES;
        memcpy(place, (const uint8_t *)data + done, piece);
        if (tcp_write(tcp, place, (u16_t)piece, 0) != ERR_OK) {
            break;
        }
        connection->output_put += piece;
        done += piece;
    }
    if (done > 0) {
        (void)tcp_output(tcp); /* lwIP's timer repeats what the NIC has no room for */
    }
    return (ptrdiff_t)done;
}

/* By a reset, so that no pcb outlives its handle. */
static void close_stream(void *context, int handle)
{
    (void)context;
    struct connection *connection = &connections[handle];
    if (connection->tcp != NULL) {
        tcp_abort(connection->tcp);
    }
    connection->is_open = false;
    open_count--;
}

/* --- lwIP's callbacks --- */

static void note_reset(void *argument, err_t error)
{
    (void)error;
    struct connection *connection = argument;
    connection->tcp = NULL;
    connection->has_ended = true;
}

static err_t receive(void *argument, struct tcp_pcb *tcp, struct pbuf *packet, err_t error)
{
    (void)error;
    struct connection *connection = argument;
    if (packet == NULL) {
        connection->has_ended = true;
        return ERR_OK;
    }
    const size_t bytes = packet->tot_len, put = connection->input_put;
    if (put - connection->input_taken + bytes > OWNER_WINDOW_BYTES) {
        pbuf_free(packet);
        tcp_abort(tcp);
        return ERR_ABRT;
    }
    const u16_t first = (u16_t)contiguous(put, bytes);
    (void)pbuf_copy_partial(packet, connection->input + put % OWNER_WINDOW_BYTES, first, 0);
    (void)pbuf_copy_partial(packet, connection->input, (u16_t)(bytes - first), first);
    connection->input_put += bytes;
    pbuf_free(packet);
    return ERR_OK;
}

static void adopt(struct connection *connection, struct tcp_pcb *tcp)
{
    memset(connection, 0, offsetof(struct connection, input));
    connection->is_open = true;
    connection->tcp = tcp;
    open_count++;
    tcp_arg(tcp, connection);
    tcp_recv(tcp, receive);
    tcp_err(tcp, note_reset);
    tcp_nagle_disable(tcp);
    /* lwIP's own window suits the links. This is what the SYN-ACK has offered. */
    tcp->rcv_wnd = tcp->rcv_ann_wnd = OWNER_WINDOW_BYTES;
    tcp->rcv_ann_right_edge = tcp->rcv_nxt + OWNER_WINDOW_BYTES;
    tcp->snd_wnd_max = OWNER_WINDOW_BYTES; /* or a tiny window would make tiny segments */
}

static err_t accept_connection(void *argument, struct tcp_pcb *tcp, err_t error)
{
    (void)argument;
    if (tcp == NULL || error != ERR_OK || tcp->mss < MSS_MIN) {
        return ERR_VAL;
    }
    CHECK(open_count < connection_count);
    int handle = 0;
    while (connections[handle].is_open) {
        handle++;
    }
    adopt(&connections[handle], tcp);
    owner_server_accept(server, handle, tcp->remote_ip.addr, timer_now_ns());
    return connections[handle].is_open ? ERR_OK : ERR_ABRT;
}

/* --- The port --- */

static unsigned count_handles(const struct owner_server_config *config)
{
    return config->strangers_max + config->owners_max + config->monitors_max + 1;
}

static size_t connections_bytes(const struct owner_server_config *config)
{
    return (count_handles(config) * sizeof(struct connection) + 63) / 64 * 64;
}

size_t owner_port_memory_bytes(const struct owner_server_config *config)
{
    return connections_bytes(config) + owner_server_memory_bytes(config);
}

struct owner_server *owner_port_start(void *memory, const struct owner_server_config *config,
                                      uint16_t port)
{
    connection_count = count_handles(config);
    CHECK(connection_count <= OWNER_CONNECTIONS_MAX);
    connections = memset(memory, 0, connections_bytes(config));
    struct owner_server_config completed = *config;
    completed.transport =
        (struct owner_transport){.read = read_stream, .write = write_stream, .close = close_stream};
    server = owner_server_init((uint8_t *)memory + connections_bytes(config), &completed);

    /* The default interface is the owner address. With DHCP that is still 0.0.0.0: any. */
    struct tcp_pcb *tcp = tcp_new();
    CHECK(tcp != NULL);
    const err_t error = tcp_bind(tcp, &netif_default->ip_addr, port);
    CHECK(error == ERR_OK);
    listener = tcp_listen_with_backlog(tcp, OWNER_HALF_OPEN_MAX + 1);
    CHECK(listener != NULL);
    tcp_accept(listener, accept_connection);
    return server;
}

void owner_port_poll(uint64_t now_ns)
{
    if (open_count > 0) {
        owner_server_poll(server, now_ns);
    }
}

uint64_t owner_port_next_deadline_ns(void)
{
    return open_count > 0 ? owner_server_deadline_ns(server) : UINT64_MAX;
}

bool owner_port_is_drained(void)
{
    return count_send_buffers() == 0;
}

bool owner_port_has_connections(void)
{
    return open_count > 0;
}

/* lwIP's list begins with the newest. A source that has several displaces only its own. */
static void drop_half_open(void)
{
    const struct tcp_pcb *newest = tcp_active_pcbs;
    struct tcp_pcb *oldest = NULL, *oldest_of_source = NULL;
    unsigned of_source = 0;
    for (struct tcp_pcb *tcp = tcp_active_pcbs; tcp != NULL; tcp = tcp->next) {
        if (tcp->state == SYN_RCVD && (void *)tcp->listener == listener) {
            oldest = tcp;
            if (ip_addr_eq(&tcp->remote_ip, &newest->remote_ip)) {
                oldest_of_source = tcp;
                of_source++;
            }
        }
    }
    tcp_abandon(of_source > OWNER_HALF_OPEN_PER_SOURCE ? oldest_of_source : oldest, 0);
}

void owner_port_trim(void)
{
    if (listener != NULL &&
        ((struct tcp_pcb_listen *)listener)->accepts_pending > OWNER_HALF_OPEN_MAX) {
        drop_half_open();
    }
    for (unsigned i = 0; i < connection_count; i++) {
        if (connections[i].tcp != NULL) {
            tcp_free_ooseq(connections[i].tcp);
        }
    }
}

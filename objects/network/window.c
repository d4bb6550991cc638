#include "objects/network/window.h"

#include <lwip/priv/tcp_priv.h>

#include "objects/core/abi_calls.h"
#include "objects/core/gates.h"
#include "objects/core/limits.h"
#include "objects/core/state.h"
#include "objects/network/heads.h"
#include "objects/network/netns/bridge.h"
#include "objects/network/network.h"

/* The one that a connection has (lwipopts.h): network.c keeps a word there, too. */
#define EXTRA_ARGUMENT 0
#define TF_WIDENED 0x8000u /* it was wide once; a bit of `flags` that lwIP does not use */
#define WIDE_MAX (PBUF_POOL_SIZE / 2 / (TCP_WND / TCP_MSS)) /* together, half of all buffers */
#define SLOTS_KEPT (ABI_FRAME_SLOTS - TCP_WND / TCP_MSS) /* of each ring, for other connections */
#define WIDE_IDLE_TICKS 2

struct wide_window {
    const struct tcp_pcb *connection; /* NULL: free */
    uint32_t received, tick;          /* its rcv_nxt when it last counted as busy, and when */
};

STATE_VARIABLE(struct wide_window[WIDE_MAX], wide_windows);

/* No commit lies between the windows of a connection on the bridge, so they stay narrow. */
static bool is_scaled(const struct tcp_pcb *connection)
{
    return (connection->flags & TF_WND_SCALE) != 0 && !bridge_contains(&connection->local_ip) &&
           !bridge_contains(&connection->remote_ip);
}

static bool may_be_wide(const struct tcp_pcb *connection)
{
    return is_scaled(connection) && network_buffers_left() > PBUF_POOL_SIZE / 8 * 7;
}

/* NULL: it has none. */
static struct wide_window *place_of(const struct tcp_pcb *connection)
{
    for (unsigned i = 0; (connection->flags & TF_WIDENED) != 0 && i < WIDE_MAX; i++) {
        if (STATE(wide_windows)[i].connection == connection)
            return &STATE(wide_windows)[i];
    }
    return NULL;
}

static void occupy(struct wide_window *place, struct tcp_pcb *connection)
{
    *place = (struct wide_window){connection, connection->rcv_nxt, tcp_ticks};
    tcp_set_flags(connection, TF_WIDENED);
}

/* Whether the connection may have a wide window now. It gets a place only if it `is_bulk`. One that
 * loses its place keeps the window that was announced, which narrows as data arrives. */
static bool claim_width(struct tcp_pcb *connection, bool is_bulk)
{
    if (!may_be_wide(connection))
        return false;
    struct wide_window *own = place_of(connection);
    if (own != NULL && connection->rcv_nxt - own->received >= TCP_WND_START)
        occupy(own, connection);
    for (unsigned i = 0; own == NULL && is_bulk && i < WIDE_MAX; i++) {
        struct wide_window *place = &STATE(wide_windows)[i];
        if (place->connection == NULL || tcp_ticks - place->tick > WIDE_IDLE_TICKS) {
            occupy(place, connection);
            return true;
        }
    }
    return own != NULL;
}

void window_release(const struct tcp_pcb *connection)
{
    struct wide_window *own = place_of(connection);
    if (own != NULL)
        own->connection = NULL;
}

static tcpwnd_size_t fair_window(void)
{
    unsigned segments = network_buffers_left() / (PBUF_POOL_SIZE / NETWORK_WINDOW_SEGMENTS);
    unsigned least = NETWORK_WINDOW_SEGMENTS_MIN, most = TCP_WND_START / TCP_MSS;
    segments = segments < most ? segments : most;
    return (tcpwnd_size_t)((segments > least ? segments : least) * TCP_MSS);
}

/* Before it is answered for the first time. */
static err_t on_opening(u8_t id, struct tcp_pcb_listen *listener, struct tcp_pcb *connection)
{
    (void)id, (void)listener;
    connection->rcv_wnd = connection->rcv_ann_wnd = fair_window();
    return ERR_OK;
}
GATE(009, on_opening);

KEPT(002)
static const struct tcp_ext_arg_callbacks callbacks = {.passive_open = gate_on_opening};

void window_watch(struct tcp_pcb *listener)
{
    tcp_ext_arg_set_callbacks(listener, EXTRA_ARGUMENT, &callbacks);
}

void window_move(struct tcp_pcb *connection, size_t bytes, size_t unread)
{
    const size_t promised = connection->rcv_wnd + bytes + unread;
    const bool is_wide = claim_width(connection, bytes + unread >= TCP_WND_START / 4);
    const size_t fair = is_wide ? TCP_WND : fair_window();
    if (promised < fair)
        bytes += LWIP_MIN(fair - promised, bytes);
    else if (promised > TCP_WND_START && fair < TCP_WND)
        bytes -= LWIP_MIN(promised - TCP_WND_START, bytes);
    window_open(connection, bytes);
}

/* An update is sent when it is worth a frame, or when the peer cannot send a segment without it. */
void window_open(struct tcp_pcb *connection, size_t bytes)
{
    connection->rcv_wnd = (u32_t)LWIP_MIN(connection->rcv_wnd + bytes, TCP_WND_MAX(connection));
    const u32_t gained = tcp_update_rcv_ann_wnd(connection);
    const u32_t reported = connection->rcv_ann_right_edge - connection->rcv_nxt;
    const u32_t rounding = (1u << connection->rcv_scale) - 1;
    if (gained >= LWIP_MAX(TCP_WND_UPDATE_THRESHOLD, connection->rcv_wnd / 16) ||
        (reported < TCP_MSS + rounding && connection->rcv_ann_wnd >= reported + TCP_MSS)) {
        tcp_ack_now(connection);
        (void)tcp_output(connection);
    }
}

void window_widen(struct tcp_pcb *connection)
{
    const bool was_wide = (connection->flags & TF_WIDENED) != 0;
    if (claim_width(connection, true) && !was_wide)
        window_open(connection, TCP_WND - TCP_WND_START);
}

size_t window_unread(const struct tcp_pcb *connection)
{
    const size_t whole = (connection->flags & TF_WIDENED) != 0 ? TCP_WND : TCP_WND_START;
    return whole - LWIP_MIN(connection->rcv_wnd, whole);
}

size_t window_room(const struct tcp_pcb *connection, size_t buffer_bytes)
{
    const size_t used = connection->snd_lbb - connection->lastack;
    if (is_scaled(connection) && abi_transmit_room() > SLOTS_KEPT &&
        network_ordinary_memory_left() > MEM_SIZE / 2) {
        const size_t window = LWIP_MIN(connection->cwnd, connection->snd_wnd);
        buffer_bytes = LWIP_MAX(buffer_bytes, LWIP_MIN(window, TCP_WND));
    }
    return buffer_bytes - LWIP_MIN(used, buffer_bytes);
}

void window_spare_ack(const struct heads *heads, const struct abi_frame_slot *next)
{
    if (heads->bytes < NETWORK_BULK_BYTES || next->bytes < NETWORK_BULK_BYTES ||
        next->bytes > ABI_FRAME_BYTES_MAX)
        return;
    struct tcp_hdr segment;
    struct tcp_pcb *connection = heads_connection(heads, &segment);
    if (connection == NULL || !is_scaled(connection) || connection->ooseq != NULL ||
        lwip_ntohl(segment.seqno) != connection->rcv_nxt)
        return;
    const struct heads following = heads_of_frame(next);
    if (heads_connection(&following, &segment) == connection)
        connection->flags &= (tcpflags_t)~TF_ACK_DELAY;
}

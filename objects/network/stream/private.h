/* Internals of TCP sockets. Code outside this directory uses ../stream.h. */
#ifndef OBJECTS_NETWORK_STREAM_PRIVATE_H
#define OBJECTS_NETWORK_STREAM_PRIVATE_H

#include <lwip/priv/tcp_priv.h>

#include "objects/core/limits.h"
#include "objects/network/netns/netns.h"
#include "objects/network/stream.h"

/* clang-format off */
/* State         left by
 * NEW           stream_listen: LISTENING, stream_connect: CONNECTING
 * LISTENING     stream_close, stream_unlisten: NEW
 * CONNECTING    on_connected: OPEN, on_failed: FAILED
 * FAILED        stream_connect: CONNECTING
 * OPEN          stream_close
 *
 * 1. `connection` is NULL when lwIP has freed it, or when both sides sent FIN and lwIP does the
 *    rest alone.
 * 2. A stream is freed by its owner's stream_close, or, if its peer still lacks data, when lwIP
 *    has done with its connection.
 * 3. A stream that waits for stream_accept is in its listener's queue, and nobody else knows it.
 * 4. While it is CONNECTING, `short_end`, `ticks` and `opened_ns` belong to syn_timer.c. */
/* clang-format on */
enum stream_state { STREAM_NEW, STREAM_LISTENING, STREAM_CONNECTING, STREAM_FAILED, STREAM_OPEN };

struct stream {
    enum stream_state state;
    enum network_status failure; /* the pending error */
    struct tcp_pcb *connection;
    struct pbuf *unread;
    struct endpoint local, remote; /* set once connected */
    bool has_remote;
    bool peer_ended, reading_ended, writing_ended;
    bool resets_at_close, as_linux;
    bool no_delay, corks, acknowledges_at_once;
    u32_t short_end;                /* the sequence number after the last partial segment sent */
    u32_t room_max;                 /* send buffer size; 0: lwIP's default */
    bool closed;                    /* by its owner */
    unsigned ticks;                 /* since the close, or the last ACK */
    struct stream *listener, *next; /* while it waits for stream_accept */
    struct stream *first, *last;    /* the accept queue; `last` is valid only with `first` */
    unsigned defer_s;               /* TCP_DEFER_ACCEPT */
    uint64_t opened_ns;             /* set only if its listener defers */
    bool shares_port;
    bool has_annex;
    uint16_t segment_bytes_max; /* 0: no limit, also in the next member */
    uint32_t user_timeout_ms;
    struct stream *sharer;        /* the next in the ring of SO_REUSEPORT listeners */
    void (*watcher)(void *owner); /* unused, but part of the state layout */
    void *owner;                  /* from stream_set_owner; valid only if `has_annex` */
};

/* Windows are in bytes. */
struct cubic {
    uint32_t window, threshold; /* as last given to lwIP; 0: not yet */
    uint32_t plateau;           /* W_max */
    uint32_t reno_window;       /* W_est; 0: congestion avoidance has not begun */
    int64_t beyond_us;          /* t - K */
    uint64_t acknowledged_ns;
};

/* Rarely used state, allocated on demand. */
struct stream_extras {
    uint32_t unsent_bytes_max, window_bytes_max, end_wait_s; /* as enum stream_option says */
    uint32_t urgent_end;    /* the sequence number after the urgent byte, while `sends_urgent` */
    uint64_t urgent_offset; /* stream offset of the peer's urgent byte, if `has_urgent` */
    bool sends_urgent, has_urgent, urgent_is_taken, uses_cubic;
    struct cubic cubic;
    uint64_t reserved[2];
};

/* Follows struct stream in the same allocation, unless an earlier release created the stream. */
struct stream_annex {
    const void *filter_owner;
    uint64_t bytes_received, bytes_acknowledged;
    uint64_t received_ns, written_ns, acknowledged_ns; /* the last time */
    uint64_t timed_ns;                                 /* start of the RTT sample; 0: none */
    uint32_t rtt_us, rtt_variation_us, rtt_us_min;
    uint8_t netns;
    bool is_translated; /* `local` is not the connection's own end (namespace.c) */
    uint16_t reserved[1];
    struct stream_extras *extras; /* owned; NULL: it has needed none */
};

/* --- options.c --- */

/* Return the extras, or NULL. The second tries to allocate missing ones. */
struct stream_extras *stream_extras(const struct stream *stream);
struct stream_extras *stream_add_extras(struct stream *stream);

/* --- cubic.c --- */

/* lwIP has processed an acknowledgement of `bytes` as Reno does: correct its window. */
void cubic_note_acknowledged(struct cubic *cubic, struct tcp_pcb *connection, uint32_t bytes,
                             uint32_t rtt_us);

/* --- statistics.c --- */

/* NULL: it has none. */
struct stream_annex *stream_annex(const struct stream *stream);
void stream_count_opening(struct stream *stream);
void stream_count_received(struct stream *stream, size_t bytes);
void stream_count_written(struct stream *stream, size_t bytes);
void stream_count_acknowledged(struct stream *stream, size_t bytes);

/* --- connection.c --- */

/* NULL: there is no memory. */
struct stream *stream_make(struct tcp_pcb *connection);
/* Installs the stream's lwIP callbacks. */
void stream_take_calls(struct stream *stream);
/* NULL: the connection is not a program's. */
struct stream *stream_of(const struct tcp_pcb *connection);
/* Call when the connection is established. */
void stream_open(struct stream *stream);
/* Enforces user_timeout_ms while data is unacknowledged. */
void stream_watch_progress(struct stream *stream);
/* Wakes waiters for data, a new connection, a FIN or an error. */
void stream_note_arrival(const struct stream *stream);
/* Its connection, if it has one, is left to lwIP. */
void stream_free(struct stream *stream);

/* --- namespace.c --- */

unsigned stream_netns(const struct stream *stream);
bool stream_is_translated(const struct stream *stream);
/* Call after stream_open, for a connection that arrived at `listener`. */
void stream_inherit_netns(struct stream *stream, const struct stream *listener);
/* As tcp_connect, from the world's address and a free port. After an error the caller restores the
 * local address. */
err_t stream_connect_outside(struct stream *stream, const ip_addr_t *address, u16_t port,
                             tcp_connected_fn connected);

/* --- syn_timer.c --- */

/* The first SYN has left: take its retransmission over from lwIP. */
void stream_begin_syn_timer(struct stream *stream);
/* The connection is established: lwIP's own timer runs from now on. */
void stream_end_syn_timer(struct tcp_pcb *connection);

/* --- listener.c --- */

void stream_share_port(struct stream *stream, bool shares_port);
/* The listener that gets the next connection to `local`; NULL: no program listens. */
const struct stream *stream_listener(unsigned netns, const struct endpoint *local);
/* Whether stream_accept would succeed now. */
bool stream_has_peer(const struct stream *listener);
/* Resets queued connections, and releases the port. `connection` is invalid afterwards. */
void stream_end_listening(struct stream *listener);

/* --- data.c --- */

/* Wakes a sender within the world after unread data was freed. */
void stream_wake_sender(const struct stream *stream);
/* Sends queued data. `all`: bypass Nagle's algorithm. */
void stream_push(struct stream *stream, bool all);

#endif

/* What the files of this folder share; all others use ../stream.h. */
#ifndef OBJECTS_STREAM_INSIDE_H
#define OBJECTS_STREAM_INSIDE_H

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
 * 1. `connection` is NULL when lwIP has freed it, or when both ends have ended and lwIP does the
 *    rest alone.
 * 2. A stream is freed by its owner's stream_close, or, if its peer has not got all yet, when lwIP
 *    has done with its connection.
 * 3. A stream that waits for stream_accept is in its listener's queue, and nobody else knows it.
 * 4. While it is CONNECTING, `short_end`, `ticks` and `opened_ns` belong to syn_timer.c. */
/* clang-format on */
enum stream_state { STREAM_NEW, STREAM_LISTENING, STREAM_CONNECTING, STREAM_FAILED, STREAM_OPEN };

struct stream {
    enum stream_state state;
    enum network_status failure; /* nobody was told yet */
    struct tcp_pcb *connection;
    struct pbuf *unread;
    struct endpoint local, remote; /* of a connection that was open once */
    bool has_remote;
    bool peer_ended, reading_ended, writing_ended;
    bool resets_at_close, as_linux;
    bool no_delay, corks, acknowledges_at_once;
    u32_t short_end; /* of the last short piece that was sent */
    u32_t room_max;  /* for what was written and has not arrived; 0: as lwIP has it */
    bool closed;     /* by its owner */
    unsigned ticks;  /* since it was closed, or since its peer took something then */
    struct stream *listener, *next; /* while it waits for stream_accept */
    struct stream *first, *last; /* of those that wait for it; `last` counts if there is a first */
    unsigned defer_s;            /* for which they may be silent before they are accepted */
    uint64_t opened_ns;          /* if its listener wants to know */
    bool shares_port;
    bool has_annex;
    uint16_t segment_bytes_max; /* 0: none, as the next */
    uint32_t user_timeout_ms;
    struct stream *sharer;        /* the next in the ring of those that listen at its port */
    void (*watcher)(void *owner); /* unused: the state's form has it */
    void *owner;                  /* of stream_set_owner; it counts only with an annex */
};

/* Windows are in bytes. */
struct cubic {
    uint32_t window, threshold; /* as last given to lwIP; 0: not yet */
    uint32_t plateau;           /* W_max */
    uint32_t reno_window;       /* W_est; 0: congestion avoidance has not begun */
    int64_t beyond_us;          /* t - K */
    uint64_t acknowledged_ns;
};

/* What few streams need. */
struct stream_extras {
    uint32_t unsent_bytes_max, window_bytes_max, end_wait_s; /* as enum stream_option says */
    uint32_t urgent_end;    /* the sequence number behind the urgent byte, while `sends_urgent` */
    uint64_t urgent_offset; /* of the peer's urgent byte in all that came, if `has_urgent` */
    bool sends_urgent, has_urgent, urgent_is_taken, uses_cubic;
    struct cubic cubic;
    uint64_t reserved[2];
};

/* It follows the stream in its memory, unless an earlier release has made that. */
struct stream_annex {
    const void *screener;
    uint64_t bytes_received, bytes_acknowledged;
    uint64_t received_ns, written_ns, acknowledged_ns; /* the last time */
    uint64_t timed_ns;                                 /* a round trip began; 0: none is timed */
    uint32_t rtt_us, rtt_variation_us, rtt_us_min;
    uint8_t netns;
    bool is_translated; /* `local` is not the connection's own end (namespace.c) */
    uint16_t reserved[1];
    struct stream_extras *extras; /* owned; NULL: it has needed none */
};

/* --- options.c --- */

/* NULL: it has none; of the second, it cannot get any. */
struct stream_extras *stream_extras(const struct stream *stream);
struct stream_extras *stream_add_extras(struct stream *stream);

/* --- cubic.c --- */

/* lwIP has processed an acknowledgement of `bytes` as Reno does: correct its window. */
void cubic_note_acknowledged(struct cubic *cubic, struct tcp_pcb *connection, uint32_t bytes,
                             uint32_t rtt_us);

/* --- figures.c --- */

/* NULL: it has none. */
struct stream_annex *stream_annex(const struct stream *stream);
void stream_count_opening(struct stream *stream);
void stream_count_received(struct stream *stream, size_t bytes);
void stream_count_written(struct stream *stream, size_t bytes);
void stream_count_acknowledged(struct stream *stream, size_t bytes);

/* --- connection.c --- */

/* NULL: there is no memory. */
struct stream *stream_make(struct tcp_pcb *connection);
/* From now on lwIP tells the stream what happens to its connection. */
void stream_take_calls(struct stream *stream);
/* NULL: the connection is not a program's. */
struct stream *stream_of(const struct tcp_pcb *connection);
/* Its connection has been made. */
void stream_open(struct stream *stream);
/* Apply user_timeout_ms while something is under way. */
void stream_watch_progress(struct stream *stream);
/* Something came for the owner: data, a peer, the end, a failure. */
void stream_note_arrival(const struct stream *stream);
/* Its connection, if it has one, is left to lwIP. */
void stream_free(struct stream *stream);

/* --- namespace.c --- */

unsigned stream_netns(const struct stream *stream);
bool stream_is_translated(const struct stream *stream);
/* After stream_open, of a connection that came to `listener`. */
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
/* Who gets the next peer that connects to `local`; NULL: no program. */
const struct stream *stream_listener(unsigned netns, const struct endpoint *local);
/* Would stream_accept give one now? */
bool stream_has_peer(const struct stream *listener);
/* Reset the peers that wait, and leave the port. `connection` must not be used after that. */
void stream_end_listening(struct stream *listener);

/* --- data.c --- */

/* Unread data was freed: its sender, if that is in the world, may have waited for this. */
void stream_wake_sender(const struct stream *stream);
/* Send what waits. `all`: a short piece, too, that would wait for an earlier one. */
void stream_push(struct stream *stream, bool all);

#endif

/* One TCP connection of a port forward: relays between a client's socket on 127.0.0.1 and an lwIP
 * connection (stack.h) to the world or a node, the "far" side.
 *
 *   FREE     there is no client
 *   OPENING  connecting. Nothing is read from the client; if it closes, the attempt is dropped
 *   OPEN     relaying with backpressure; each direction can be shut down separately
 *   RESET    the far side is gone; the client gets the buffered data, then a reset
 *
 * FREE -> OPENING (connection_open) -> OPEN (connected) -> RESET (lost); any -> FREE (release)
 *
 * A silent far side does not time out while its client is connected: a lost quorum may return. */
#ifndef EIDOLON_COMMAND_CONNECTION_H
#define EIDOLON_COMMAND_CONNECTION_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "cluster-sim/command/base/poll.h"

enum connection_state { CONNECTION_FREE, CONNECTION_OPENING, CONNECTION_OPEN, CONNECTION_RESET };

struct tcp_pcb;

struct connection {
    enum connection_state state;
    unsigned forward; /* the caller's identifier of the forward */
    int client;
    int poll_index;
    struct tcp_pcb *far; /* NULL: it has ended or is gone */
    bool look;           /* read from the client even without POLLIN */
    bool client_hung;    /* hangup or error on its socket; data may remain to be read */
    bool client_full;    /* its send buffer is full */
    bool client_ended;   /* we have read its end of file */
    bool client_got_eof; /* we have sent it the end of file */
    bool far_ended;
    bool was_probed;
    uint64_t resent_ms;   /* when connection_knock last retransmitted its data */
    uint64_t deadline_ms; /* OPENING, RESET: when waiting ends */
    /* After the client's end of file: when to check whether it has closed, and the backoff. */
    uint64_t look_ms;
    unsigned look_pause_ms;
    uint8_t *waiting; /* data for the client; holds a whole TCP window */
    size_t waiting_bytes;
    const char *answer_start; /* not NULL: `waiting` is held back until the answer begins */
    bool answer_is_late;
};

/* Join `client` (a non-blocking socket, taken in any case), whose own port is `client_port`, to
 * `port` at `address`. False: there is no room. */
bool connection_open(struct connection *connection, unsigned forward, int client,
                     uint16_t client_port, const uint8_t address[4], uint16_t port);

/* Directly after connection_open to the world's terminal port: `request` goes ahead of the client's
 * bytes. The client gets only the answer, which begins with `answer_start` (a literal), and not the
 * prompt that precedes it if the request arrives late. False: there is no room, and the client is
 * reset. */
bool connection_request(struct connection *connection, const char *request,
                        const char *answer_start);

/* A new leader announces the world several times within this time. */
enum { CONNECTION_BURST_MS = 500 };

/* The far side may be back: retransmit a pending SYN at once, and unacknowledged data once in each
 * burst. `is_other_node`: another one sent the last announcement, so this is a new burst. */
void connection_knock(struct connection *connection, bool is_other_node);

/* Ask the far side whether it knows the connection: one that does not resets it. A rewound world
 * discards frames until it has announced itself, so connection_knock asks again. */
void connection_probe(struct connection *connection);

void connection_fill(struct connection *connection, struct poll_set *set, uint64_t now_ms);
void connection_serve(struct connection *connection, const struct poll_set *set);

/* Before each tick of the stack. */
void connection_tick(struct connection *connection, uint64_t now_ms);

#endif

/* One connection through the way in: a client's socket on 127.0.0.1 and a connection of our own
 * TCP (stack.h) to the world or a node.
 *
 *   FREE      there is no client
 *   OPENING   the other side has not answered yet. Nothing is read from the client; one that
 *             leaves now was never there
 *   OPEN      bytes go both ways, each no faster than they are taken; each direction ends by itself
 *   RESET     the other side is gone; the client gets what came before, then a reset
 *
 * FREE -> OPENING (connection_open) -> OPEN (connected) -> RESET (lost); any -> FREE (release)
 *
 * A far side that is silent is waited for as long as its client is there: a cluster without a
 * majority comes back. */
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
    unsigned forward; /* the caller's name for where it came in */
    int client;
    int poll_index;
    struct tcp_pcb *far; /* NULL: it has ended or is gone */
    bool look;           /* read from the client without being told to */
    bool client_hung;  /* its end of the connection is shut or broken; there may be more to read */
    bool client_full;  /* it takes no more now */
    bool client_ended; /* it sends no more */
    bool client_reported; /* it knows that no more comes */
    bool far_ended;
    bool was_probed;
    uint64_t resent_ms;   /* when connection_knock last retransmitted its data */
    uint64_t deadline_ms; /* OPENING, RESET: when waiting ends */
    /* OPEN, the client sends no more: when to see whether it is still there, and the next pause */
    uint64_t look_ms;
    unsigned look_pause_ms;
    uint8_t *waiting; /* for the client: room for a whole window */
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

/* The other side may have come back: ask it at once, if it has not answered yet, and
 * retransmit a wide window. */
void connection_knock(struct connection *connection);

/* Ask the far side whether it knows the connection: one that does not resets it. A rewound world
 * discards frames until it has announced itself, so connection_knock asks again. */
void connection_probe(struct connection *connection);

void connection_fill(struct connection *connection, struct poll_set *set, uint64_t now_ms);
void connection_serve(struct connection *connection, const struct poll_set *set);

/* Before each tick of the stack. */
void connection_tick(struct connection *connection, uint64_t now_ms);

#endif

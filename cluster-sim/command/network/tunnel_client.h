/* One client of the tunnel (tunnel.h): its socket, and an ssh channel to a port of the world.
 *
 * The channel is requested on ssh's control socket (OpenSSH's PROTOCOL.mux, version 4), and has a
 * pipe for each direction. Data is spliced with backpressure; each direction closes separately.
 *
 *   FREE     there is no client
 *   WAITING  for ssh
 *   OPENING  the channel is requested; the world has not answered
 *   OPEN     relaying
 *
 * FREE -> WAITING (begin) -> OPENING (ask) -> OPEN -> FREE; any -> FREE (reset)
 * OPENING -> WAITING (wait_again) */
#ifndef EIDOLON_COMMAND_TUNNEL_CLIENT_H
#define EIDOLON_COMMAND_TUNNEL_CLIENT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "cluster-sim/command/base/poll.h"
#include "cluster-sim/command/network/forward_rule.h"

enum tunnel_client_state { TUNNEL_FREE, TUNNEL_WAITING, TUNNEL_OPENING, TUNNEL_OPEN };

/* One direction. */
struct tunnel_flow {
    int from, to;
    bool full; /* poll `to` for writing; otherwise `from` for reading */
    bool over; /* end of file was reached */
    int poll_index;
};

struct tunnel_client {
    enum tunnel_client_state state;
    struct forward_rule rule;
    int socket;
    int control; /* connection to ssh, with which the channel ends; -1: closed */
    int control_index;
    struct tunnel_flow in, out; /* into the world and out of it */
    uint64_t deadline_ms;       /* WAITING, OPENING */
    uint64_t ended_ms;          /* time of the world's end of file; 0: not yet */
    uint64_t look_ms;           /* when to check whether the client has closed */
    unsigned look_pause_ms;     /* the backoff of that check */
    size_t answer_bytes;
    uint8_t answer[256];
};

/* Take `socket` for the target of `rule`. */
void tunnel_client_begin(struct tunnel_client *client, int socket, const struct forward_rule *rule,
                         uint64_t now_ms);

/* Request the channel from the ssh at `control_path`. False: it is not listening. */
bool tunnel_client_ask(struct tunnel_client *client, const char *control_path);

/* Give up a channel that has not opened. No byte of the client has been read yet, so the next ssh
 * can serve it, until its first deadline. */
void tunnel_client_wait_again(struct tunnel_client *client);

/* End it at once, with a reset. */
void tunnel_client_reset(struct tunnel_client *client);

void tunnel_client_fill(struct tunnel_client *client, struct poll_set *set, uint64_t now_ms);
void tunnel_client_serve(struct tunnel_client *client, const struct poll_set *set, uint64_t now_ms);

#endif

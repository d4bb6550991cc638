/* One client of the tunnel (tunnel.h): its socket, and a way through ssh to a port of the world.
 *
 * The running ssh opens the way when it is asked on its control socket (PROTOCOL.mux of OpenSSH,
 * version 4) and carries it by two pipes, one each way. Bytes go between pipes and socket within the
 * kernel, each way no faster than they are taken, and each ends by itself.
 *
 *   FREE      there is no client
 *   WAITING   for ssh
 *   OPENING   ssh was asked; the world has not answered
 *   OPEN      bytes go both ways
 *
 * FREE -> WAITING (begin) -> OPENING (ask) -> OPEN -> FREE; any -> FREE (reset) */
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
    bool full; /* `to` takes no more now, and is waited for; else `from` is */
    bool over; /* all came, and the end with it */
    int poll_index;
};

struct tunnel_client {
    enum tunnel_client_state state;
    struct forward_rule rule;
    int socket;
    int control; /* of ssh: the way ends with this connection; -1: it has */
    int control_index;
    struct tunnel_flow in, out; /* into the world and out of it */
    uint64_t deadline_ms;       /* WAITING, OPENING */
    uint64_t ended_ms;          /* the world's bytes ended; soon shows why. 0: not yet */
    uint64_t look_ms;           /* when to see whether the client is there still, */
    unsigned look_pause_ms;     /* and the next pause */
    size_t answer_bytes;
    uint8_t answer[256];
};

/* Take `socket` for the target of `rule`. */
void tunnel_client_begin(struct tunnel_client *client, int socket, const struct forward_rule *rule,
                         uint64_t now_ms);

/* Ask the ssh that listens at `control_path` for the way. False: it does not listen. */
bool tunnel_client_ask(struct tunnel_client *client, const char *control_path);

/* End it at once, with a reset. */
void tunnel_client_reset(struct tunnel_client *client);

void tunnel_client_fill(struct tunnel_client *client, struct poll_set *set, uint64_t now_ms);
void tunnel_client_serve(struct tunnel_client *client, const struct poll_set *set, uint64_t now_ms);

#endif

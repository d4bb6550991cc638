/* The way into a world whose one open door is ssh: clients of 127.0.0.1, each joined to a port of
 * the world, all through one `ssh` of the cluster's owner.
 *
 * Owns that ssh, its connection and the clients' sockets. Promises: it is started when the first
 * client comes, and anew when it has ended and somebody comes again; it ends when nobody used it for COMMAND_TUNNEL_IDLE_MS. A takeover does not end it. One
 * that is dead without a word, as when this machine slept or changed its network, is found out: what
 * was sent is not acknowledged, though the world answers others. A client whose way breaks off gets
 * a reset, never an end that looks like the world's.
 *
 *   DOWN        no ssh; nobody needs it, or the next attempt is not due yet
 *   CONNECTING  to the world's address
 *   LOGGING_IN  ssh runs and has not opened its control socket yet
 *   UP          ways are opened through that socket (tunnel_client.h)
 *
 * DOWN -> CONNECTING (a client waits) -> LOGGING_IN -> UP; any -> DOWN (fall)
 *
 * Works in the cluster's folder: ssh's control socket is DIR/ssh/control, which only the owner
 * reaches. */
#ifndef EIDOLON_COMMAND_TUNNEL_H
#define EIDOLON_COMMAND_TUNNEL_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "cluster-sim/command/base/poll.h"
#include "cluster-sim/command/network/tunnel_client.h"
#include "cluster-sim/command/state/cluster.h"

enum tunnel_state { TUNNEL_DOWN, TUNNEL_CONNECTING, TUNNEL_LOGGING_IN, TUNNEL_UP };

struct tunnel {
    const struct cluster *cluster;
    enum tunnel_state state;
    int connection; /* to the world's port of ssh; ssh has it, too */
    int poll_index;
    pid_t ssh;             /* 0: none */
    uint64_t deadline_ms;  /* CONNECTING, LOGGING_IN: when it has failed */
    uint64_t next_ms;      /* DOWN: the next attempt, if somebody waits */
    uint64_t look_ms;      /* UP: when to see whether it lives */
    uint64_t used_ms;      /* last, by a clock that goes on while this machine sleeps */
    uint64_t acknowledged; /* bytes, when it was looked at last */
    uint64_t silent_ms;    /* since then nothing is acknowledged; 0: all is */
    int probe;             /* a second connection, while the first is silent; -1: none */
    uint64_t answered_ms;  /* the probe was; 0: not yet */
    struct tunnel_client clients[COMMAND_TUNNEL_CLIENTS_MAX];
};

/* `cluster` is borrowed. */
void tunnel_init(struct tunnel *tunnel, const struct cluster *cluster);

/* Is there a place for a client? Some are kept for those of the world's terminal. */
bool tunnel_has_room(const struct tunnel *tunnel, uint16_t port);

/* Join `client` (a non-blocking socket, taken) to the target of `rule`. It waits until the world
 * can be reached, COMMAND_CONNECTION_OPENING_MS at most. */
void tunnel_take(struct tunnel *tunnel, int client, const struct forward_rule *rule);

/* End ssh, and with it all clients. */
void tunnel_end(struct tunnel *tunnel);

void tunnel_fill(struct tunnel *tunnel, struct poll_set *set, uint64_t now_ms);
void tunnel_serve(struct tunnel *tunnel, const struct poll_set *set, uint64_t now_ms);

#endif

/* Port forwarding to a world that exposes only ssh, like `ssh -L`: all clients on 127.0.0.1 share
 * one ssh connection with the owner's key.
 *
 * Owns the ssh process, its connection and the clients' sockets. ssh starts on demand, survives a
 * failover, and ends after COMMAND_TUNNEL_IDLE_MS unused. A silently dead connection, as after a
 * suspend or a network change, is detected: its data stays unacknowledged while the world answers a
 * probe. A client whose channel breaks gets a reset, never a normal end of file.
 *
 *   DOWN        no ssh: it is not needed, or the next attempt is not due
 *   CONNECTING  to the world's address
 *   LOGGING_IN  ssh runs and has not opened its control socket yet
 *   UP          channels are opened through that socket (tunnel_client.h)
 *
 * DOWN -> CONNECTING (a client waits) -> LOGGING_IN -> UP; any -> DOWN (fall)
 *
 * After a failed login a child runs `status`, which fetches a rotated host key.
 *
 * Works in the cluster's directory. Only the owner can access the socket, DIR/ssh/control. */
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
    int connection; /* socket to the world's ssh port, shared with ssh */
    int poll_index;
    pid_t ssh;             /* 0: none */
    uint64_t deadline_ms;  /* CONNECTING, LOGGING_IN: the timeout */
    uint64_t next_ms;      /* DOWN: the next attempt, if somebody waits */
    uint64_t look_ms;      /* UP: the next liveness check */
    uint64_t used_ms;      /* last use, by a clock that includes suspends */
    uint64_t acknowledged; /* bytes, at the last check */
    uint64_t silent_ms;    /* no acknowledgment since then; 0: none is outstanding */
    int probe;             /* a second connection, while the first is silent; -1: none */
    uint64_t answered_ms;  /* when the probe was answered; 0: not yet */
    pid_t refresher;       /* that child; 0: none */
    uint64_t refresh_ms;   /* the earliest time for another */
    struct tunnel_client clients[COMMAND_TUNNEL_CLIENTS_MAX];
};

/* `cluster` is borrowed. */
void tunnel_init(struct tunnel *tunnel, const struct cluster *cluster);

/* Is a client slot free? Some are reserved for the world's terminal. */
bool tunnel_has_room(const struct tunnel *tunnel, uint16_t port);

/* Join `client` (a non-blocking socket, taken) to the target of `rule`. It waits until the world
 * can be reached, COMMAND_CONNECTION_OPENING_MS at most. */
void tunnel_take(struct tunnel *tunnel, int client, const struct forward_rule *rule);

/* End ssh, and with it all clients. */
void tunnel_end(struct tunnel *tunnel);

void tunnel_fill(struct tunnel *tunnel, struct poll_set *set, uint64_t now_ms);
void tunnel_serve(struct tunnel *tunnel, const struct poll_set *set, uint64_t now_ms);

#endif

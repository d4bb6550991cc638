/* The background process of a cluster: owns the switch, the ways in and out, the management ports and the control socket.
 *
 * `eidolon start` starts it; the hidden subcommand `switch DIR RELEASE` is it (holders.h says why it has
 * that word). It never starts or ends a node: nodes live in their own processes
 * and outlive it; a new one finds their sockets again and takes forwards and cuts from DIR/network. One event loop; what waits for a disk (the log, a
 * capture, DIR/network) has threads of its own (thread.h): QEMU's end of the switch's
 * sockets blocks, so a node stands still until its frames are read.
 *
 * Control socket (background_call.h is the other side): requests of one line, answered by lines and a last `ok` or `error NAME sentence`;
 * at most COMMAND_CLIENTS_MAX clients, one request of each at a time.
 *   ping                          are you there
 *   info                          `switch …`, `release …` (none up to 0.2.0), `node N net 0|1 …`, `forward …`, `cut …`, `isolated …`, `capture …` lines
 *                                 `world_sender N`, if known: the node of the world's last frame
 *   forward TARGET PORT HOSTPORT  open 127.0.0.1:HOSTPORT (0: any) to PORT of the world (TARGET 0) or a node: `port P`
 *   udp-forward TARGET PORT HOSTPORT    the same for UDP
 *   screen-forward 0 5900 HOSTPORT USER the same for a screen
 *   close RULE                    close the forwards that match one of these (forward_rule.h)
 *   cut FROM TO | isolate N | heal      cables; 0 is the gateway
 *   capture PATH | capture-stop
 *   manage N MS LINE              pass LINE to node N's management port, answer within MS
 *   raw N MS HEX                  send any bytes there; answered when the port has answered a ping after them
 *   rewound                       the world has gone back to a moment: end the connections that it no longer knows
 *   reload                        read the members, hosts and keys in DIR again
 *   quit
 *
 * The nodes of a cluster on hosts have agents there (background_hosts.h): `manage` reaches those, also with a line for the agent (include/agent/agent.h), and
 * whatever needs the switch is refused. */
#ifndef EIDOLON_COMMAND_BACKGROUND_H
#define EIDOLON_COMMAND_BACKGROUND_H

#include "cluster-sim/command/network/background_hosts.h"
#include "cluster-sim/command/network/capture.h"
#include "cluster-sim/command/network/gateway.h"
#include "cluster-sim/command/network/state_writer.h"
#include "cluster-sim/command/network/management.h"
#include "cluster-sim/command/network/switch.h"
#include "cluster-sim/command/network/port_forward.h"
#include "cluster-sim/command/state/cluster.h"

struct background_client {
    int descriptor;              /* -1: free */
    int poll_index;
    uint64_t ticket;             /* of the management request it waits for; 0: none */
    uint64_t keeping;            /* the keeper's number that it waits for; 0: none */
    bool capturing;              /* it waits for the start or end of a capture */
    uint64_t heard_ms;
    char input[COMMAND_CONTROL_LINE_BYTES_MAX];
    size_t input_bytes;
    char output[COMMAND_CONTROL_ANSWER_BYTES_MAX + 256];
    size_t output_bytes;
    bool ending;                 /* close when the output is written */
};

struct background;

/* What the process does differently for nodes on this machine and on hosts (placement.h). */
struct background_ops {
    /* Take over DIR/network, and open what the placement needs. FAILED: reported. */
    enum outcome (*open)(struct background *background);
    /* Serve until the process is to end. */
    void (*serve)(struct background *background);
    /* A line, or any bytes, for the management port of `node`: as management_submit. */
    enum status (*submit)(struct background *background, unsigned node, const char *line,
                          uint64_t deadline_ms, uint64_t ticket);
    enum status (*submit_raw)(struct background *background, unsigned node, const uint8_t *bytes,
                              size_t count, uint64_t deadline_ms, uint64_t ticket);
};

struct background {
    struct cluster cluster;
    const struct background_ops *ops;
    struct ethernet_switch ethernet;
    struct gateway gateway;
    struct way_in way_in;
    struct capture capture;
    struct keeper keeper;
    int wake;                    /* written by threads that have done something */
    int wake_poll_index;
    struct management_link links[COMMAND_NODES_MAX];
    struct background_hosts hosts;   /* of a cluster on hosts, in place of switch, gateway and links */
    struct background_client clients[COMMAND_CLIENTS_MAX];
    uint64_t last_ticket;
    uint64_t node_attempt_ms[COMMAND_NODES_MAX];
    int control;                 /* listening sockets */
    int taps;
    int control_poll_index;
    int taps_poll_index;
    uint64_t used_ms;            /* by a control client, where the process ends if there is none */
    bool quit;
};

/* Be the background process of the cluster in `directory` until told to quit. */
enum outcome background_run(const char *directory);

/* Follow DIR/cluster and the keys in DIR. False: they cannot be used; see switch.log. */
MUST_CHECK bool background_reload(struct background *background);

/* DIR/network: forwards and cuts. Save returns the keeper's number of it. Load takes over what is in it, as far as it is possible now. */
uint64_t background_save_network(struct background *background);
void background_load_network(struct background *background);

/* The control clients' part of each round. */
void background_server_init(struct background *background);
/* Take a client if there is room for one; otherwise it waits in line. */
bool background_server_has_room(struct background *background);
void background_server_accept(struct background *background);
void background_server_fill(struct background *background, struct poll_set *set);
void background_server_serve(struct background *background, const struct poll_set *set);
/* A thread has done something that a client may wait for. */
void background_server_look(struct background *background);
/* A management request that a client waits for is over (struct management_link's `done`; `context` is the background). */
void background_server_answer(void *context, unsigned node, uint64_t ticket, enum status status, const char *answer);

/* Is `port` of the switch the gateway's, or a member's? */
static inline bool background_has_port(const struct background *background, unsigned port)
{
    return port == SWITCH_GATEWAY || cluster_has(&background->cluster, port);
}

#endif

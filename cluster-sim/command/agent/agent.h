/* The daemon that supervises a node on its host: `eidolon node run`.
 *
 * It works in the node's directory (node_directory.h) and restarts QEMU whenever that exits, unless
 * the cluster's owner has stopped the node. It holds the node's management port and log, and serves
 * the owner's requests (include/agent/agent.h) in one event loop that never blocks on a client.
 *
 *   wanted, running   QEMU exits -> wanted, down
 *   wanted, down      the backoff expires -> wanted, running; an early exit doubles the backoff
 *   unwanted, down    `agent start` -> wanted, down
 *
 * A graceful shutdown of the agent or its host first moves the world to another node. Events go to
 * standard error with their level; for a service that is the journal. A command that stops the node
 * leaves a note in its directory, so the node stays down after a reboot of the host. */
#ifndef EIDOLON_COMMAND_AGENT_H
#define EIDOLON_COMMAND_AGENT_H

#include <stdbool.h>
#include <stdint.h>

#include "cluster-sim/command/agent/agent_member.h"
#include "cluster-sim/command/agent/host_wire.h"
#include "cluster-sim/command/agent/owner_listener.h"
#include "cluster-sim/command/network/management.h"
#include "cluster-sim/command/state/cluster.h"
#include "cluster-sim/command/state/event_file.h"

/* The state of a node's graceful shutdown. */
struct agent_leave {
    enum { AGENT_STAYS, AGENT_LEAVES, AGENT_LEFT } state;
    bool asked;
    uint64_t ask_ms, until_ms;
    uint64_t ticket; /* the owner's request that waits for it; 0: none */
    bool is_drain;
};

struct agent {
    struct cluster cluster;
    unsigned node;
    struct host_wire wire;
    struct management_link link;
    struct owner_listener listener;
    int process; /* descriptor of the node's QEMU; -1: it is down */
    int process_poll_index;
    bool wanted;
    uint64_t started_ms;
    uint64_t next_start_ms; /* while it is wanted and down */
    unsigned pause_ms;
    uint64_t next_look_ms;   /* when to check the tap device and the log */
    uint64_t reported_bytes; /* log offset up to which events were reported */
    struct agent_leave leave;
    struct agent_member member;
};

/* Make termination signals stop the node first. Call before agent_run. */
void agent_handle_signals(void);

/* Supervise the node until a termination signal, then stop it. The caller sets `cluster`, `node`
 * and `wire`. FAILED: the agent could not start; reported. */
MUST_CHECK enum outcome agent_run(struct agent *agent);

/* agent_request.c: listen for the cluster's owner. FAILED: reported. */
MUST_CHECK enum outcome agent_listen(struct agent *agent);

/* Relay the node's reply to the request `ticket`. */
void agent_node_answered(void *context, unsigned node, uint64_t ticket, enum status status,
                         const char *answer);

/* As agent_end, then reply to the request `ticket`. */
void agent_answer_end(struct agent *agent, uint64_t ticket, int signal_number, const char *note);

/* agent_leave.c: begin a switchover before the node stops. `ticket`: the owner's request; 0: the
 * agent itself is exiting. Call agent_leave_tend in each loop iteration. The node's replies carry
 * AGENT_LEAVE_TICKET, which no request of the owner has. */
enum { AGENT_LEAVE_TICKET = 0 };
void agent_leave(struct agent *agent, uint64_t ticket);
void agent_leave_tend(struct agent *agent, struct poll_set *set, uint64_t now_ms);
void agent_leave_answered(struct agent *agent, enum status status, const char *text);

/* agent_events.c: log a line; log the node's new events; reply to `agent events SINCE`. */
void agent_say(enum event_level level, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
void agent_report_events(struct agent *agent);
const char *agent_list_events(const struct agent *agent, const char *since);

/* agent_upload.c: handle the arguments of `agent kernel` and `agent bundle`. Return the reply. */
const char *agent_take_kernel(const struct agent *agent, const char *text,
                              const struct owner_request *request);
const char *agent_take_bundle(struct agent *agent, const char *text,
                              const struct owner_request *request);

/* Schedule the node's start; or stop it with a signal, and keep it down. */
void agent_want(struct agent *agent);
MUST_CHECK enum outcome agent_end(struct agent *agent, int signal_number, const char *note);

#endif

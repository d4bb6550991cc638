/* The agent of a node on a host of its own: `eidolon node run`, in the foreground or as a service.
 *
 * It works in the node's folder (node_directory.h) and owns the node's QEMU: starts it, and starts it
 * again whenever it ends, until the cluster's owner says that it shall be down. It holds the node's
 * management port and log, and answers the owner over the network (include/agent.h). One thread,
 * one loop; nothing waits for a client.
 *
 *   wanted, runs        it has ended -> wanted, down
 *   wanted, down        its pause is over: start it -> wanted, runs; each start that fails soon
 *                       doubles the pause
 *   unwanted, down      `agent start` -> wanted, down
 *
 * Whoever ends the agent in order, as the host's own end does, lets the node give the world to another
 * one first. What happens to the node goes to standard error, which is the host's journal for a
 * service, with its level.
 *
 * What the owner wanted last stands in the node's folder, so it holds over a restart of the host:
 * a node that was ended by a command has a note that says so. */
#ifndef EIDOLON_COMMAND_AGENT_H
#define EIDOLON_COMMAND_AGENT_H

#include <stdbool.h>
#include <stdint.h>

#include "cluster-sim/command/agent/host_wire.h"
#include "cluster-sim/command/agent/owner_server.h"
#include "cluster-sim/command/network/management.h"
#include "cluster-sim/command/state/cluster.h"
#include "cluster-sim/command/state/event_file.h"

/* A node that is ended in order. */
struct agent_leave {
    enum { AGENT_STAYS, AGENT_LEAVES, AGENT_LEFT } state;
    bool asked;
    uint64_t ask_ms, until_ms;
    uint64_t ticket; /* of the owner, who waits for it; 0: he does not */
};

struct agent {
    struct cluster cluster;
    unsigned node;
    struct host_wire wire;
    struct management_link link;
    struct owner_server server;
    int process; /* descriptor of the node's QEMU; -1: it is down */
    int process_poll_index;
    bool wanted;
    uint64_t started_ms;
    uint64_t next_start_ms; /* while it is wanted and down */
    unsigned pause_ms;
    uint64_t next_look_ms;   /* after the wire, and the log */
    uint64_t reported_bytes; /* of the log: events up to there were told */
    struct agent_leave leave;
};

/* From now on a signal that ends this process ends the node first. To be called before
 * agent_run. */
void agent_handle_signals(void);

/* Run the node of `agent`, whose cluster, node and wire are set, until a signal ends us: then the
 * node ends, too. FAILED: it could not even begin; said. */
MUST_CHECK enum outcome agent_run(struct agent *agent);

/* agent_request.c: listen for the cluster's owner. FAILED: said. */
MUST_CHECK enum outcome agent_listen(struct agent *agent);

/* The owner asks. The answer comes at once or, from the node, later. */
void agent_asked(void *context, uint64_t ticket, const char *line, uint32_t within_ms);
void agent_node_answered(void *context, unsigned node, uint64_t ticket, enum status status,
                         const char *answer);

/* End the node by a signal, let it stay down, and answer. */
void agent_answer_end(struct agent *agent, uint64_t ticket, int signal_number, const char *note);

/* agent_leave.c: begin to give the world away. `ticket`: the owner waits for the node's end; 0: it is
 * the agent that ends. To be tended in each round; the node answers by the ticket
 * AGENT_LEAVE_TICKET, which no request of the owner has. */
enum { AGENT_LEAVE_TICKET = 0 };
void agent_leave(struct agent *agent, uint64_t ticket);
void agent_leave_tend(struct agent *agent, struct poll_set *set, uint64_t now_ms);
void agent_leave_answered(struct agent *agent, enum status status, const char *text);

/* agent_events.c: say a line, or what the node's log has of events since the last call; and answer
 * what follows `agent events `. */
void agent_say(enum event_level level, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
void agent_report_events(struct agent *agent);
const char *agent_list_events(const struct agent *agent, const char *since);

/* agent_upload.c: what follows `agent kernel ` and `agent bundle `. Return the answer. */
const char *agent_take_kernel(const struct agent *agent, const char *text);
const char *agent_take_bundle(struct agent *agent, const char *text);

/* Start the node soon; or end it by a signal, and let it stay down. */
void agent_want(struct agent *agent);
MUST_CHECK enum outcome agent_end(struct agent *agent, int signal_number, const char *note);

#endif

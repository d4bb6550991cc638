/* The workstation's client of one node's agent (include/agent/agent.h). It connects on demand,
 * authenticates the agent and never blocks; each request has a deadline. The background process
 * uses it for nodes on hosts, as it uses management.h for local ones.
 *
 *   DOWN        no connection is needed
 *   RESOLVING   the host's name is being resolved
 *   CONNECTING  one of its addresses is being tried
 *   PROVING     mutual authentication
 *   READY       requests are sent as they arrive
 *
 * READY must be reached within COMMAND_OWNER_PROOF_MS, so that even a request with a long deadline
 * fails early if the host is unreachable.
 *
 * DOWN -> RESOLVING (a request is queued) -> CONNECTING -> PROVING -> READY -> DOWN (idle for
 * COMMAND_AGENT_IDLE_MS); any -> DOWN (an error, which fails all requests with its message) */
#ifndef EIDOLON_COMMAND_AGENT_LINK_H
#define EIDOLON_COMMAND_AGENT_LINK_H

#include <netdb.h>
#include <stdbool.h>
#include <stdint.h>

#include "cluster-sim/command/base/limits.h"
#include "cluster-sim/command/base/poll.h"
#include "crypto/owner_link.h"

enum agent_link_state { AGENT_DOWN, AGENT_RESOLVING, AGENT_CONNECTING, AGENT_PROVING, AGENT_READY };

struct agent_request {
    bool open;
    bool sent;
    uint32_t number; /* assigned by the link when it is sent */
    uint64_t order;  /* the lowest goes first */
    uint64_t ticket; /* the caller's identifier */
    uint64_t deadline_ms;
    uint64_t since_ms; /* when it was queued, or sent */
    char line[OWNER_LINE_BYTES_MAX + 1];
};

/* Completion callback; `text` is borrowed. OK: it is the whole reply, ending with the line `ok` or
 * `error ...`. Otherwise it is a message that names the host. TIMED_OUT: the deadline passed.
 * CLOSED: the agent is unreachable or disconnected. REFUSED: the peer is not this node's agent. */
typedef void agent_link_done(void *context, unsigned node, uint64_t ticket, enum status status,
                             const char *text);

struct agent_link {
    unsigned node;
    char host[COMMAND_HOST_NAME_BYTES_MAX];
    char port[8];
    enum agent_link_state state;
    int descriptor;
    int poll_index;
    struct owner_link *link; /* stays allocated between connections */
    struct gaicb lookup;
    struct addrinfo hints;
    const struct addrinfo *address; /* the result of `lookup` being tried */
    uint64_t begun_ms;              /* start of the connection attempt */
    uint64_t heard_ms;
    uint64_t used_ms; /* last use, by a clock that includes suspends */
    uint64_t last_order;
    struct agent_request requests[COMMAND_REQUESTS_MAX];
    agent_link_done *done;
    void *context;
};

/* `config` is copied, what it points to is borrowed; its side is OWNER_SIDE. False: no memory. */
MUST_CHECK bool agent_link_init(struct agent_link *link, const struct owner_link_config *config,
                                const char *host, uint16_t port, agent_link_done *done,
                                void *context);

/* Queue a request, to be answered by `deadline_ms` of clock_ms. FULL: COMMAND_REQUESTS_MAX wait already.
 * INVALID: it is longer than OWNER_LINE_BYTES_MAX, or empty. */
MUST_CHECK enum status agent_link_submit(struct agent_link *link, const char *line,
                                         uint64_t deadline_ms, uint64_t ticket);

/* Close the connection, end all requests and free the memory. */
void agent_link_end(struct agent_link *link);

void agent_link_fill(struct agent_link *link, struct poll_set *set, uint64_t now_ms);
void agent_link_serve(struct agent_link *link, const struct poll_set *set, uint64_t now_ms);

#endif

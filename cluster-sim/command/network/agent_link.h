/* The agent of one node on its host (include/agent.h), seen from the machine that made the cluster:
 * requests, each with a deadline, over a connection that is made when it is needed.
 *
 * Used by the background process of a cluster on hosts, where management.h is for nodes on this
 * machine. Nothing blocks. The other end is believed only once it has proved to be that node's.
 *
 *   DOWN         no connection, and nobody needs one
 *   RESOLVING    the host's name is looked up
 *   CONNECTING   one of its addresses is tried
 *   PROVING      both sides prove who they are
 *   READY        requests go out as they come
 *
 * Until it is READY a connection has COMMAND_OWNER_PROOF_MS, so that whoever gives a request long is told
 * soon that the host does not answer.
 *
 * DOWN -> RESOLVING (a request waits) -> CONNECTING -> PROVING -> READY -> DOWN (nothing to do for
 * COMMAND_AGENT_IDLE_MS); any -> DOWN (it fails, and so do all requests, with a sentence that says why) */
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
    uint32_t number; /* of the link, once it is sent */
    uint64_t order;  /* the lowest goes first */
    uint64_t ticket; /* the caller's name for it */
    uint64_t deadline_ms;
    uint64_t since_ms; /* it waits, or is under way */
    char line[OWNER_LINE_BYTES_MAX + 1];
};

/* A request is over. OK: `text` holds all lines of the answer, the last one `ok` or `error …`.
 * Otherwise it is a sentence that names the host. TIMED_OUT: no answer by the deadline. CLOSED: the
 * agent cannot be reached, or left. REFUSED: what answers there is another one. Borrowed. */
typedef void agent_link_done(void *context, unsigned node, uint64_t ticket, enum status status,
                             const char *text);

struct agent_link {
    unsigned node;
    char host[COMMAND_HOST_NAME_BYTES_MAX];
    char port[8];
    enum agent_link_state state;
    int descriptor;
    int poll_index;
    struct owner_link *link; /* its memory stays */
    struct gaicb lookup;
    struct addrinfo hints;
    const struct addrinfo *address; /* of lookup's, the one that is tried */
    uint64_t begun_ms;              /* RESOLVING, CONNECTING, PROVING: since then */
    uint64_t heard_ms;
    uint64_t used_ms; /* last, by a clock that goes on while this machine sleeps */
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

/* End the connection, with all requests, and give the memory back. */
void agent_link_end(struct agent_link *link);

void agent_link_fill(struct agent_link *link, struct poll_set *set, uint64_t now_ms);
void agent_link_serve(struct agent_link *link, const struct poll_set *set, uint64_t now_ms);

#endif

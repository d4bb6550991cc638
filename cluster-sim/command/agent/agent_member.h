/* The agent's part in changes of the roster and of the node's settings (replicate/agent/member.h).
 *
 * 1. A later roster decides at once who is admitted, even if it cannot be stored.
 * 2. It is stored as the trailer of boot.conf, so it outlives the node's disk.
 * 3. A removed node is stopped. One with a new identity restarts once that is stored. */
#ifndef EIDOLON_COMMAND_AGENT_MEMBER_H
#define EIDOLON_COMMAND_AGENT_MEMBER_H

#include "cluster-sim/command/state/node_module.h"
#include "replicate/agent/member.h"

#define AGENT_ROSTER_TICKET 0xffffffffu /* the tickets of clients are larger */

struct agent;

struct agent_member {
    struct node_module module; /* boot.conf, with the newest roster */
    struct identity identity;  /* the server's */
    uint8_t proposer[32];
    bool is_removed, is_unstored;
    /* The download of the node's roster. */
    bool is_asking;
    size_t offset;
    struct roster download;
};

/* Read boot.conf, and act on it and on the newest roster. The agent must be listening. Returns 0 or
 * an errno value. */
MUST_CHECK int agent_member_update(struct agent *agent);

/* Ask the node for a later roster. Its replies go to agent_member_answered. */
void agent_member_tend(struct agent *agent);
void agent_member_answered(struct agent *agent, enum status status, const char *text);

/* Answer `agent roster ...`, `settings` or `configure`. False: it is another request. */
bool agent_member_serve(struct agent *agent, const struct owner_request *request);

#endif

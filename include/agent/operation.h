/* The record of `agent operation` (include/agent/agent.h): which command is changing the cluster,
 * and which ones have not finished. Each agent and each cluster's directory has a copy, and the
 * highest revision counts. Agents read only the revisions. Fixed size, little-endian; part of a
 * disk format. Zeros: there has been no operation. */
#ifndef EIDOLON_AGENT_OPERATION_H
#define EIDOLON_AGENT_OPERATION_H

#include <assert.h>
#include <stdint.h>

/* What an operation changes. One of each kind can be unfinished, since repairs do not wait. */
enum operation_kind {
    OPERATION_MEMBERS,
    OPERATION_SETTINGS,
    OPERATION_SIZES,
    OPERATION_NODE,
    OPERATION_UPGRADE,
    OPERATION_KINDS,
};

enum {
    OPERATION_WORDS_BYTES = 512,
    /* A command that has not renewed its lease for so long no longer counts as running. */
    OPERATION_LEASE_MS = 15000,
};

struct agent_operation {
    uint64_t revision;
    uint64_t previous; /* the highest revision that its writer had read */
    uint64_t holder;   /* identifies the directory of the running command; 0: there is none */
    char verb[32];     /* of that command */
    char machine[64];  /* the host name of the latest holder */
    /* The arguments of `eidolon` that finish an operation, with the word DIR; empty: none. */
    char unfinished[OPERATION_KINDS][OPERATION_WORDS_BYTES];
};

static_assert(sizeof(struct agent_operation) == 2680, "layout of the agent's protocol");

#endif

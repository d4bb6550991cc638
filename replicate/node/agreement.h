/* Which image of the world do the nodes have? (ONE-STORY)
 *
 * A *poll* asks the peers for their digest of one epoch. Only an answer counts: a peer that is
 * silent, or has forgotten that epoch, is on nobody's side.
 *
 * Owns this node's digests of the last epochs, and the answers to one poll. It does no I/O:
 * replicate/node/node_agreement.h sends the messages, and acts on the verdict. */
#ifndef EIDOLON_REPLICATE_AGREEMENT_H
#define EIDOLON_REPLICATE_AGREEMENT_H

#include <stdbool.h>
#include <stdint.h>

#include "include/machine.h"
#include "include/node_set.h"

enum {
    AGREEMENT_EPOCHS = 256,   /* that a node can answer for */
    AGREEMENT_ASK_MS = 50,    /* a question is repeated, as the peer may not have the epoch yet */
    AGREEMENT_POLL_MS = 2000, /* then a poll ends undecided */
};

struct agreement_digest {
    uint64_t epoch; /* 0: none */
    uint64_t digest, checks;
};

enum agreement_verdict {
    AGREEMENT_UNDECIDED,
    AGREEMENT_CONFIRMED, /* enough voters have this node's digest */
    AGREEMENT_OUTVOTED,  /* enough voters have one and the same other digest */
};

struct agreement {
    struct agreement_digest own[AGREEMENT_EPOCHS];
    struct agreement_digest question;                       /* epoch 0: no poll is open */
    struct agreement_digest answers[MACHINE_PEERS_MAX + 1]; /* by node, this one too */
};

/* This node's image had `own` at the end of that epoch. */
void agreement_note(struct agreement *agreement, struct agreement_digest own);
/* What was noted for `epoch`, borrowed. NULL: it is forgotten, or still to come. */
const struct agreement_digest *agreement_find(const struct agreement *agreement, uint64_t epoch);

/* Begin a poll about `own`, the digest of node `self`. Earlier answers are void. */
void agreement_open(struct agreement *agreement, unsigned self, struct agreement_digest own);
/* `peer`: 1 to MACHINE_PEERS_MAX. False: it is not about the open poll's epoch, and is ignored. */
bool agreement_answer(struct agreement *agreement, unsigned peer, struct agreement_digest answer);
/* The nodes that have answered with `digest`. */
node_set agreement_holders(const struct agreement *agreement, struct agreement_digest digest);
/* `needed`: at least a majority of `voters`. */
enum agreement_verdict agreement_judge(const struct agreement *agreement, node_set voters,
                                       unsigned needed);

#endif

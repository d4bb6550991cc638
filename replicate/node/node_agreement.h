/* What a node does about a wrong digest. A part of struct node.
 *
 * A node is *in doubt* when its image first lacks the digest that the log names, or when a peer
 * contradicts it as the leader. It then releases no output, resumes no world and begins no
 * checkpoint until a poll (agreement.h) has ended:
 *
 *   verdict     the node                            then
 *   confirmed                                       continues
 *   outvoted    has run the world since its start   restarts, which replays the log
 *   outvoted    has not                             rejoins, once a majority works without it
 *   undecided   knows of no peer that differs       continues
 *   undecided   has not restarted for this yet      restarts
 *   undecided   has                                 continues; but the node that first refuted a
 *                                                   digest of the log is the one to lead
 *
 * Polls go on while a difference is known, so a node that returns breaks a tie. */
#ifndef EIDOLON_REPLICATE_NODE_AGREEMENT_H
#define EIDOLON_REPLICATE_NODE_AGREEMENT_H

#include "consensus/peers.h"
#include "replicate/node/agreement.h"

struct node;

/* NODE_MESSAGE_CONTRADICTION: the sender's image lacks the log's digest of this epoch, and has
 * `digest`, to which the sum of the checks is added. */
struct node_contradiction {
    uint64_t epoch, digest;
};

/* NODE_MESSAGE_DIGEST */
struct digest_message {
    struct agreement_digest own;
    uint64_t refuted_epoch; /* as below */
    uint32_t is_question;   /* 1: the receiver answers with its digest of that epoch */
    uint32_t reserved;      /* 0 */
};
static_assert(sizeof(struct digest_message) == 40, "no padding");

struct node_agreement {
    struct agreement poll;
    uint64_t ask_ns, poll_end_ns;
    bool is_in_doubt;
    bool contradicts;       /* the last epoch lacks the log's digest */
    uint64_t refuted_epoch; /* the first one that did since this node was confirmed; 0: none */
    uint64_t led_epoch;     /* the last one before this node's leadership */
    node_set differing;     /* peers whose last statement was another digest */
    unsigned witness;       /* a voter among them that refuted earlier than this node; 0: none */
    bool gives_way;         /* to the witness, instead of resuming the world */
};

/* At the node's start; when its image is reloaded; when it begins to lead. */
void node_agreement_start(struct node *node);
void node_agreement_restart(struct node *node);
void node_agreement_lead(struct node *node);
/* An epoch is committed and in the image. `contradicts`: with another digest than the log's. */
void node_agreement_applied(struct node *node, bool contradicts);
/* CONTRADICTION or DIGEST. INVALID: it has the wrong size. */
MUST_CHECK enum status node_agreement_message(struct node *node, unsigned peer,
                                              const struct peers_message *message);
void node_agreement_tick(struct node *node);
uint64_t node_agreement_deadline_ns(const struct node *node);
/* On the owner's request: clear the condition, unless a difference remains. */
void node_agreement_acknowledge(struct node *node);

#endif

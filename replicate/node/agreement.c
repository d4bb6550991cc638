#include "replicate/node/agreement.h"

#include <string.h>

#include "include/check.h"

void agreement_note(struct agreement *agreement, struct agreement_digest own)
{
    agreement->own[own.epoch % AGREEMENT_EPOCHS] = own;
}

const struct agreement_digest *agreement_find(const struct agreement *agreement, uint64_t epoch)
{
    const struct agreement_digest *own = &agreement->own[epoch % AGREEMENT_EPOCHS];
    return epoch != 0 && own->epoch == epoch ? own : NULL;
}

void agreement_open(struct agreement *agreement, unsigned self, struct agreement_digest own)
{
    memset(agreement->answers, 0, sizeof agreement->answers);
    agreement->question = agreement->answers[self] = own;
}

bool agreement_answer(struct agreement *agreement, unsigned peer, struct agreement_digest answer)
{
    CHECK(peer >= 1);
    CHECK(peer <= MACHINE_PEERS_MAX);
    if (answer.epoch == 0 || answer.epoch != agreement->question.epoch) {
        return false;
    }
    agreement->answers[peer] = answer;
    return true;
}

node_set agreement_holders(const struct agreement *agreement, struct agreement_digest digest)
{
    node_set holders = 0;
    for (unsigned node = 1; node <= MACHINE_PEERS_MAX && digest.epoch != 0; node++) {
        if (memcmp(&agreement->answers[node], &digest, sizeof digest) == 0) {
            holders |= node_set_of(node);
        }
    }
    return holders;
}

enum agreement_verdict agreement_judge(const struct agreement *agreement, node_set voters,
                                       unsigned needed)
{
    const node_set agreeing = agreement_holders(agreement, agreement->question);
    FOR_EACH_NODE (voter, voters) {
        const node_set side = agreement_holders(agreement, agreement->answers[voter]);
        if (node_set_count(side & voters) >= needed) {
            return side == agreeing ? AGREEMENT_CONFIRMED : AGREEMENT_OUTVOTED;
        }
    }
    return AGREEMENT_UNDECIDED;
}

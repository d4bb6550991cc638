/* Chooses among the rosters that hosts offer to an outdated directory. Pure. */
#ifndef EIDOLON_COMMAND_NODES_ROSTER_CHOICE_H
#define EIDOLON_COMMAND_NODES_ROSTER_CHOICE_H

#include "include/disk/roster.h"

/* The node with the latest offer. `offers` is indexed by node number, and those of `valid` have
 * passed their checks against `known`. A revoked administrator can still make such an offer, so one
 * whose signer another has dropped does not count. 0: none is left. */
static inline unsigned roster_choose(const struct roster *offers, node_set valid,
                                     const struct roster_head *known)
{
    unsigned best = 0;
    FOR_EACH_NODE (node, valid) {
        const struct roster *offer = &offers[node];
        bool is_revoked = false;
        FOR_EACH_NODE (other, valid) {
            is_revoked |= roster_find_admin(known, offer->signer) != NULL &&
                          roster_find_admin(&offers[other].head, offer->signer) == NULL &&
                          memcmp(&offers[other], offer, sizeof *offer) != 0;
        }
        if (!is_revoked && (best == 0 || offer->head.generation > offers[best].head.generation)) {
            best = node;
        }
    }
    return best;
}

#endif

/* Rosters for the node of fake_agent.h. A person's seed is that name, padded with zeros. */
#ifndef EIDOLON_TESTS_AGENT_ROSTERS_H
#define EIDOLON_TESTS_AGENT_ROSTERS_H

#include "include/check.h"
#include "replicate/agent/member.h"

static inline struct identity identity_of(const char *name)
{
    struct identity identity;
    uint8_t seed[32] = {0};
    memcpy(seed, name, strlen(name));
    identity_from_seed(&identity, seed);
    return identity;
}

/* Node 1 alone, with the seed `holder`, and one administrator. */
static inline struct roster make_roster(const struct boot_config *config, uint64_t generation,
                                        const char *holder, const char *admin, const char *signer)
{
    struct roster_draft draft = {0};
    struct roster roster;
    const struct identity signing = identity_of(signer);
    roster_initial(&draft.head, config, identity_of(admin).public_key);
    draft.head.generation = generation;
    memset(draft.head.nodes, 0, sizeof draft.head.nodes);
    draft.head.nodes[0] = (struct roster_node){.mac = {2, 1}, .role = ROSTER_VOTER};
    memcpy(draft.head.nodes[0].key, identity_of(holder).public_key, 32);
    CHECK(roster_sign(&roster, &draft, &signing, (const uint8_t[32]){1}) == STATUS_OK);
    return roster;
}

#endif

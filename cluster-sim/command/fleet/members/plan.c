#include "cluster-sim/command/fleet/members/plan.h"

#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/state/hosts.h"
#include "crypto/identity.h"
#include "include/check.h"

#define ALL_NUMBERS node_set_up_to(ROSTER_NODES_MAX)

struct planner {
    const struct plan_facts *facts;
    const struct plan_request *request;
    struct member_plan *plan;
    char *refusal;
    uint8_t roles[ROSTER_NODES_MAX]; /* of the step that is being planned */
};

__attribute__((format(printf, 3, 4))) static enum outcome
refuse(const struct planner *planner, enum outcome code, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(planner->refusal, PLAN_REFUSAL_BYTES, format, arguments);
    va_end(arguments);
    return code;
}

/* --- Members and roles --- */

static unsigned find_host(const struct plan_member *members, const char *host)
{
    FOR_EACH_NODE (node, ALL_NUMBERS) {
        const char *name = members[node - 1].host;
        if (name[0] != '\0' && strcasecmp(hosts_address_of(name), hosts_address_of(host)) == 0) {
            return node;
        }
    }
    return 0;
}

unsigned member_plan_find(const struct plan_member *members, const char *word)
{
    uint64_t node;
    if (parse_number(word, 1, ROSTER_NODES_MAX, &node)) {
        return members[node - 1].entry.role != ROSTER_NONE ? (unsigned)node : 0;
    }
    return find_host(members, word);
}

static node_set with_role(const uint8_t *roles, enum roster_role role)
{
    node_set set = 0;
    FOR_EACH_NODE (node, ALL_NUMBERS) {
        set |= roles[node - 1] == role ? node_set_of(node) : 0;
    }
    return set;
}

static void set_role(struct planner *planner, node_set nodes, enum roster_role role)
{
    FOR_EACH_NODE (node, nodes) {
        planner->roles[node - 1] = (uint8_t)role;
    }
}

static void end_step(struct planner *planner)
{
    struct member_plan *plan = planner->plan;
    CHECK(plan->step_count < PLAN_STEPS_MAX);
    memcpy(plan->roles[plan->step_count++], planner->roles, sizeof planner->roles);
}

static unsigned rank_as_voter(const struct plan_facts *facts, unsigned node)
{
    const struct roster_node *entry = &facts->members[node - 1].entry;
    const bool merits[] = {node_set_has(facts->ready, node),  entry->role == ROSTER_VOTER,
                           entry->lead != ROSTER_LEAD_NEVER,  entry->lead != ROSTER_LEAD_AVOID,
                           entry->lead == ROSTER_LEAD_PREFER, node == facts->leader};
    unsigned rank = 0;
    for (size_t at = 0; at < sizeof merits / sizeof merits[0]; at++) {
        rank = 2 * rank + merits[at];
    }
    return rank;
}

/* The best `count` of the candidates, or all of them. */
static node_set choose_voters(const struct plan_facts *facts, node_set candidates, unsigned count)
{
    while (node_set_count(candidates) > count) {
        unsigned worst = node_set_next(candidates, 0);
        FOR_EACH_NODE (node, candidates) {
            worst = rank_as_voter(facts, node) <= rank_as_voter(facts, worst) ? node : worst;
        }
        candidates &= ~node_set_of(worst);
    }
    return candidates;
}

/* --- New nodes --- */

void member_plan_new_identity(const struct plan_facts *facts, unsigned node,
                              struct plan_member *member)
{
    const uint64_t context[] = {facts->generation, node};
    struct identity identity;
    CHECK(crypto_generichash(member->seed, sizeof member->seed, (const uint8_t *)context,
                             sizeof context, facts->entropy, sizeof facts->entropy) == 0);
    identity_from_seed(&identity, member->seed);
    memcpy(member->entry.key, identity.public_key, sizeof member->entry.key);
    identity_wipe(&identity);
    member->entry.mac[0] = 0x02; /* locally administered */
    memcpy(member->entry.mac + 1, member->entry.key, 4);
    member->entry.mac[5] = (uint8_t)node;
}

static struct plan_member *join(struct planner *planner, unsigned node, const char *host,
                                enum roster_role role)
{
    struct plan_member *joiner = &planner->plan->joiners[node - 1];
    member_plan_new_identity(planner->facts, node, joiner);
    text_copy(joiner->host, sizeof joiner->host, host);
    joiner->machine = planner->request->machine;
    planner->plan->joining |= node_set_of(node);
    planner->plan->awaited |= node_set_of(node);
    planner->roles[node - 1] = (uint8_t)role;
    return joiner;
}

static enum outcome refuse_leaving(const struct planner *planner, unsigned node)
{
    return refuse(planner, OUTCOME_FAILED,
                  "node %u is leaving; finish that first, with `node remove`", node);
}

static enum outcome refuse_unknown(const struct planner *planner, const char *word)
{
    return refuse(planner, OUTCOME_NOT_FOUND,
                  "the cluster has no node %.130s; `status` shows the numbers and hosts", word);
}

/* --- Add --- */

/* The host has a node already: the request is repeated, or promotes a spare. */
static enum outcome add_again(struct planner *planner, unsigned node, enum roster_role role)
{
    const struct plan_request *request = planner->request;
    const struct plan_member *member = &planner->facts->members[node - 1];
    if (member->entry.role == ROSTER_LEAVING) {
        return refuse_leaving(planner, node);
    }
    if (member->entry.role == ROSTER_VOTER && role == ROSTER_SPARE) {
        return refuse(planner, OUTCOME_FAILED, "%s has node %u, a voter; name another host",
                      member->host, node);
    }
    if ((request->lead != ROSTER_LEAD_ANY && request->lead != member->entry.lead) ||
        (request->memory_mib != 0 && request->memory_mib != member->memory_mib)) {
        return refuse(planner, OUTCOME_FAILED,
                      "%s has node %u already; change its settings with `node set`", member->host,
                      node);
    }
    planner->roles[node - 1] = (uint8_t)role;
    planner->plan->awaited |= node_set_of(node);
    return OUTCOME_OK;
}

static enum outcome add_one(struct planner *planner, const char *host)
{
    const struct plan_request *request = planner->request;
    const enum roster_role role = request->is_spare ? ROSTER_SPARE : ROSTER_VOTER;
    const unsigned existing = find_host(planner->facts->members, host);
    const unsigned node = node_set_next(with_role(planner->roles, ROSTER_NONE), 0);
    if (existing != 0) {
        return add_again(planner, existing, role);
    }
    if (find_host(planner->plan->joiners, host) != 0) {
        return refuse(planner, OUTCOME_USAGE,
                      "%s is named twice; two nodes on one machine would fail together", host);
    }
    if (node == 0) {
        return refuse(planner, OUTCOME_FAILED,
                      "a cluster has at most %d nodes, including spares; add fewer, or remove or "
                      "replace one",
                      ROSTER_NODES_MAX);
    }
    struct plan_member *joiner = join(planner, node, host, role);
    joiner->entry.lead = (uint8_t)request->lead;
    joiner->memory_mib = request->memory_mib;
    return OUTCOME_OK;
}

static enum outcome plan_add(struct planner *planner)
{
    const struct plan_request *request = planner->request;
    const node_set voters_before = with_role(planner->roles, ROSTER_VOTER);
    for (unsigned at = 0; at < request->word_count + request->count; at++) {
        TRY(add_one(planner, at < request->word_count ? request->words[at] : ""));
    }
    const node_set voters = with_role(planner->roles, ROSTER_VOTER);
    if (node_set_count(voters) % 2 == 0) {
        const node_set spares = with_role(planner->roles, ROSTER_SPARE) & planner->facts->ready;
        if (spares == 0) {
            return refuse(planner, OUTCOME_USAGE,
                          "a cluster has 1, 3 or 5 voters, not %u; add two nodes at once, or add "
                          "one with --spare, which votes when the next one is added",
                          node_set_count(voters));
        }
        const node_set promoted = choose_voters(planner->facts, spares, 1);
        set_role(planner, promoted, ROSTER_VOTER);
        planner->plan->awaited |= promoted;
    }
    if (planner->plan->joining != 0 || voters != voters_before) {
        end_step(planner);
    }
    return OUTCOME_OK;
}

/* --- Remove --- */

static void depart(struct planner *planner, node_set nodes)
{
    planner->plan->departing = nodes;
    set_role(planner, nodes, ROSTER_LEAVING);
    end_step(planner);
    set_role(planner, nodes, ROSTER_NONE);
    end_step(planner);
}

/* Ready spares fill the places of removed voters. Of an even number, one becomes a spare. */
static enum outcome plan_remove(struct planner *planner)
{
    const struct plan_facts *facts = planner->facts;
    const node_set before = with_role(planner->roles, ROSTER_VOTER);
    const node_set spares = with_role(planner->roles, ROSTER_SPARE);
    node_set removed = 0, voters = before;
    for (unsigned at = 0; at < planner->request->word_count; at++) {
        const unsigned node = member_plan_find(facts->members, planner->request->words[at]);
        if (node == 0) {
            return refuse_unknown(planner, planner->request->words[at]);
        }
        if (node_set_has(removed, node)) {
            return refuse(planner, OUTCOME_USAGE, "node %u is named twice", node);
        }
        removed |= node_set_of(node);
    }
    if (((before | spares) & ~removed) == 0) {
        return refuse(planner, OUTCOME_FAILED,
                      "no node would be left; to delete the cluster, use `destroy`");
    }
    if ((removed & before) != 0) {
        voters = choose_voters(facts, (before | (spares & facts->ready)) & ~removed,
                               node_set_count(before));
    }
    if (voters != 0 && node_set_count(voters) % 2 == 0) {
        voters = choose_voters(facts, voters, node_set_count(voters) - 1);
    }
    if (!node_set_is_majority(facts->ready, voters)) {
        return refuse(planner, OUTCOME_FAILED,
                      "too few of the remaining nodes are up to date for a quorum; start or "
                      "replace those that are down first");
    }
    const node_set absent = voters & ~facts->voting & ~facts->ready;
    const node_set stand_ins = (before | spares) & facts->voting & ~voters & ~removed;
    if (node_set_count(absent) > node_set_count(stand_ins)) {
        return refuse(planner, OUTCOME_FAILED,
                      "node %u would have to become a voter, but is not up to date; start, replace "
                      "or remove it first",
                      node_set_next(absent, 0));
    }
    planner->plan->loses_redundancy = node_set_count(voters) < node_set_count(before) ||
                                      (removed & facts->ready & (before | spares)) != 0;
    set_role(planner, before, ROSTER_SPARE);
    set_role(planner, voters, ROSTER_VOTER);
    depart(planner, removed);
    return OUTCOME_OK;
}

/* --- Replace --- */

static enum outcome replace_node(struct planner *planner, unsigned old, const char *host)
{
    const struct plan_facts *facts = planner->facts;
    const struct plan_member *member = &facts->members[old - 1];
    const unsigned unused = node_set_next(with_role(planner->roles, ROSTER_NONE), 0);
    const bool is_ready = node_set_has(facts->ready, old);
    const bool keeps_host = find_host(facts->members, host) == old;
    const bool adds_first = is_ready && unused != 0 && !keeps_host;
    if (!adds_first && is_ready && member->entry.role == ROSTER_VOTER &&
        !node_set_is_majority(facts->ready & ~node_set_of(old),
                              with_role(planner->roles, ROSTER_VOTER))) {
        return refuse(planner, OUTCOME_FAILED,
                      "node %u would go before its successor comes, and the others are no quorum "
                      "without it; %s",
                      old, keeps_host ? "name another host" : "repair or remove another one first");
    }
    struct plan_member *joiner = adds_first ? join(planner, unused, host, ROSTER_SPARE)
                                            : join(planner, old, host, member->entry.role);
    joiner->entry.lead = member->entry.lead;
    joiner->memory_mib = member->memory_mib;
    joiner->cores = keeps_host ? member->cores : 0;
    joiner->agent_port = keeps_host ? member->agent_port : 0;
    planner->plan->departing = node_set_of(old);
    end_step(planner);
    if (adds_first) {
        planner->roles[unused - 1] = member->entry.role;
        depart(planner, node_set_of(old));
    }
    return OUTCOME_OK;
}

/* Is `there` a healthy spare that is free to succeed `old`, or has it done so? That is how a
 * replacement goes on in a directory that lacks its plan. */
static bool can_succeed(const struct planner *planner, unsigned there, unsigned old)
{
    const struct plan_facts *facts = planner->facts;
    if (old == 0 || there == old || !node_set_has(facts->ready, there)) {
        return false;
    }
    if (planner->roles[old - 1] == ROSTER_LEAVING) {
        return planner->roles[there - 1] != ROSTER_LEAVING;
    }
    return planner->roles[there - 1] == ROSTER_SPARE &&
           !(node_set_has(facts->voting, there) && node_set_has(facts->voting, old));
}

static enum outcome plan_replace(struct planner *planner)
{
    const struct plan_facts *facts = planner->facts;
    const struct plan_request *request = planner->request;
    const char *host = request->word_count > 1 ? request->words[1] : NULL;
    const unsigned old = member_plan_find(facts->members, request->words[0]);
    const unsigned there = host != NULL ? find_host(facts->members, host) : 0;
    if (can_succeed(planner, there, old)) {
        if (planner->roles[old - 1] == ROSTER_VOTER) {
            planner->roles[there - 1] = ROSTER_VOTER;
        }
        depart(planner, node_set_of(old));
        return OUTCOME_OK;
    }
    if (old != 0 && planner->roles[old - 1] == ROSTER_LEAVING) {
        return refuse_leaving(planner, old);
    }
    if (old == 0 && node_set_has(facts->ready, there)) {
        return OUTCOME_OK; /* as after this very request */
    }
    if (old == there && node_set_has(facts->ready, there)) {
        return refuse(planner, OUTCOME_FAILED,
                      "node %u is healthy, and on %s already; to replace it on that host, leave "
                      "HOST out",
                      old, host);
    }
    if (old == 0) {
        return refuse_unknown(planner, request->words[0]);
    }
    if (there != 0 && there != old) {
        return refuse(planner, OUTCOME_FAILED,
                      "%s has node %u already, which is no free and healthy spare; name another "
                      "host, or remove that node first",
                      host, there);
    }
    return replace_node(planner, old, host != NULL ? host : facts->members[old - 1].host);
}

/* --- Plans --- */

enum outcome member_plan_make(const struct plan_facts *facts, const struct plan_request *request,
                              struct member_plan *plan, char refusal[PLAN_REFUSAL_BYTES])
{
    struct planner planner = {.facts = facts, .request = request, .plan = plan, .refusal = refusal};
    refusal[0] = '\0';
    memset(plan, 0, sizeof *plan);
    memcpy(plan->before, facts->members, sizeof plan->before);
    FOR_EACH_NODE (node, ALL_NUMBERS) {
        planner.roles[node - 1] = facts->members[node - 1].entry.role;
    }
    return request->verb == PLAN_ADD      ? plan_add(&planner)
           : request->verb == PLAN_REMOVE ? plan_remove(&planner)
                                          : plan_replace(&planner);
}

void member_plan_apply(const struct member_plan *plan, unsigned step, struct plan_member *members)
{
    FOR_EACH_NODE (node, ALL_NUMBERS) {
        struct plan_member *member = &members[node - 1];
        if (step == 0 && node_set_has(plan->joining, node)) {
            *member = plan->joiners[node - 1];
        }
        member->entry.role = plan->roles[step][node - 1];
        if (member->entry.role == ROSTER_NONE) {
            memset(member, 0, sizeof *member);
        }
    }
}

/* By MAC address, which a node keeps when its key is renewed. Nodes of `by_host` may have another:
 * `deploy` gives a new identity to each node that it installs without a first disk. */
static bool has_same_nodes(const struct plan_member *some, const struct plan_member *others,
                           node_set by_host)
{
    for (unsigned at = 0; at < ROSTER_NODES_MAX; at++) {
        const struct plan_member *one = &some[at], *other = &others[at];
        const bool has_host = node_set_has(by_host, at + 1) && one->host[0] != '\0' &&
                              strcmp(one->host, other->host) == 0;
        if (one->entry.role != other->entry.role ||
            (!has_host && memcmp(one->entry.mac, other->entry.mac, sizeof one->entry.mac) != 0)) {
            return false;
        }
    }
    return true;
}

bool member_plan_locate(const struct member_plan *plan, const struct plan_member *members,
                        unsigned *steps_done)
{
    struct plan_member expected[ROSTER_NODES_MAX];
    bool is_found = false;
    memcpy(expected, plan->before, sizeof expected);
    for (unsigned done = 0; done <= plan->step_count; done++) {
        if (done > 0) {
            member_plan_apply(plan, done - 1, expected);
        }
        if (has_same_nodes(expected, members, plan->joining & ~plan->departing)) {
            *steps_done = done;
            is_found = true;
        }
    }
    sodium_memzero(expected, sizeof expected);
    return is_found;
}

node_set member_plan_final(const struct member_plan *plan, enum roster_role role)
{
    CHECK(plan->step_count > 0);
    return with_role(plan->roles[plan->step_count - 1], role);
}

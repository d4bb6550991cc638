/* An operator asks for one random change after another.
 *
 * Under random faults, commands compete and are abandoned. Without them, the script aims one fault
 * at a time, so it can bound each outage: while most of the old and of the new voters run, the
 * world must answer. */
#include <stdio.h>

#include "cluster-sim/sim/script.h"
#include "consensus/group_roster.h"
#include "replicate/node/node_internal.h"

enum { OUTAGE_MS = 5000, SETTLE_MS = 60000, SPARE_AFTER_S = 2, STEP_MS = 20 };

static node_set with_role(const struct sim *sim, enum roster_role role)
{
    return roster_with_role(&sim->rosters.draft.head, role);
}

/* --- Changes --- */

static void draft_roles(struct sim *sim, struct roster_draft *draft)
{
    static const unsigned sizes[] = {3, 3, 3, 5, 1};
    unsigned left = sizes[sim_below(sim, sim->rosters.keeps_three ? 4 : 5)];
    for (unsigned node = 1; node <= ROSTER_NODES_MAX; node++) {
        struct roster_node *entry = &draft->head.nodes[node - 1];
        const bool votes = sim_below(sim, ROSTER_NODES_MAX + 1 - node) < left;
        left -= votes;
        if (votes || sim_chance(sim, 35)) {
            if (entry->role == ROSTER_NONE) {
                sim_draft_new_key(sim, draft, node, true);
            }
            entry->role = votes ? ROSTER_VOTER : ROSTER_SPARE;
        } else if (entry->role == ROSTER_NONE || (sim->faults != 0 && sim_chance(sim, 25))) {
            *entry = (struct roster_node){0};
        } else {
            entry->role = ROSTER_LEAVING;
        }
    }
}

static void draft_removals(struct roster_draft *draft)
{
    FOR_EACH_NODE (node, roster_with_role(&draft->head, ROSTER_LEAVING)) {
        draft->head.nodes[node - 1] = (struct roster_node){0};
    }
}

static void propose_roles(struct sim *sim)
{
    struct roster_draft draft = sim->rosters.draft;
    draft.head.spare_after_s = sim_chance(sim, 50) ? SPARE_AFTER_S : ROSTER_SPARE_AFTER_S;
    draft_roles(sim, &draft);
    (void)sim_roster_propose(sim, 0, &draft, SIM_SIGNER_ADMIN);
}

static void propose_anything(struct sim *sim, unsigned command)
{
    struct roster_draft draft = sim->rosters.draft;
    const unsigned node = sim_pick(sim, roster_staying(&draft.head));
    const uint64_t choice = sim_below(sim, 100);
    enum sim_signer signer = SIM_SIGNER_ADMIN;
    draft.head.spare_after_s = 1 + (uint32_t)sim_below(sim, SPARE_AFTER_S);
    if (with_role(sim, ROSTER_LEAVING) != 0 && sim_chance(sim, 60)) {
        draft_removals(&draft);
    } else if (choice < 45) {
        draft_roles(sim, &draft);
    } else if (choice < 65) {
        sim_draft_new_key(sim, &draft, node, sim_chance(sim, 60));
    } else if (choice < 80 && draft.head.key_count < ROSTER_KEYS_MAX) {
        const uint64_t key = sim_random(sim);
        memcpy(draft.secrets.keys[draft.head.key_count++], &key, sizeof key);
    } else if (choice < 92) {
        sim_draft_next_admin(&draft);
        signer = (enum sim_signer)sim_below(sim, SIM_SIGNER_REVOKED + 1);
    } else {
        draft.head.nodes[node - 1].lead = (uint8_t)sim_below(sim, ROSTER_LEAD_NEVER + 1);
    }
    (void)sim_roster_propose(sim, command, &draft, signer);
}

/* --- Waiting --- */

static bool is_reached(struct sim *sim)
{
    const struct sim_rosters *rosters = &sim->rosters;
    const struct sim_node *leader = sim_host(sim);
    return rosters->proposals[0].head.generation == 0 &&
           rosters->proposals[1].head.generation == 0 && leader != NULL &&
           leader->member.generation == rosters->draft.head.generation &&
           group_roster_reached(leader->node->group);
}

bool sim_rosters_are_healthy(struct sim *sim)
{
    return is_reached(sim) && group_ready(sim_host(sim)->node->group) == sim_members(sim);
}

static bool wait_reached(struct sim *sim, uint64_t limit_ms)
{
    for (uint64_t ms = 0; ms < limit_ms && !is_reached(sim); ms += STEP_MS) {
        script_pass_ms(sim, STEP_MS);
    }
    return is_reached(sim);
}

static void expect_health(struct sim *sim)
{
    script_await(sim, sim_rosters_are_healthy, SETTLE_MS,
                 "the roster is reached while all nodes run");
}

static void expect_answers(struct sim *sim, const char *what)
{
    const uint64_t goal = sim->released + 2ull * SIM_CLIENTS;
    for (unsigned ms = 0; ms < OUTAGE_MS && sim->released < goal; ms += STEP_MS) {
        sim_clients_rouse(sim, 100);
        script_pass_ms(sim, STEP_MS);
    }
    script_require(sim, sim->released >= goal, what);
}

/* Ends removals and preferences. A preference would move the world at any later time. */
static void tidy_up(struct sim *sim)
{
    struct roster_draft draft = sim->rosters.draft;
    draft_removals(&draft);
    for (unsigned at = 0; at < ROSTER_NODES_MAX; at++) {
        draft.head.nodes[at].lead = ROSTER_LEAD_ANY;
    }
    if (memcmp(&draft, &sim->rosters.draft, sizeof draft) != 0) {
        (void)sim_roster_propose(sim, 0, &draft, SIM_SIGNER_ADMIN);
        expect_health(sim);
    }
}

/* --- Aimed faults --- */

static node_set pick_minority(struct sim *sim)
{
    node_set nodes = 0;
    while (node_set_count(nodes) < (node_set_count(sim->rosters.voters) - 1) / 2) {
        nodes |= node_set_of(sim_pick(sim, sim->rosters.voters));
    }
    return nodes;
}

/* Only some nodes will get the change: often just the one that it concerns. */
void sim_rosters_aim(struct sim_node *node)
{
    struct sim *sim = node->sim;
    const bool is_random = !sim->healed && (sim->faults & 1u << SIM_FAULT_AIMED) != 0;
    if (!sim_chance(sim, sim->rosters.aims ? 40 : is_random ? 15 : 0)) {
        return;
    }
    const node_set concerned = group_voters(node->node->group) ^ sim->rosters.voters;
    for (unsigned other = 1; other <= sim->node_count; other++) {
        if (sim_chance(sim, node_set_has(concerned, other) ? 25 : 80)) {
            sim_cut(sim, node->number, other, 600 * SIM_MS);
        }
    }
    sim->rosters.victim = node->number;
    sim->rosters.aims = false;
    sim->rosters.interruptions++;
}

static bool is_hit_or_reached(struct sim *sim)
{
    if (sim->now_ns / SIM_MS % 100 == 0) {
        sim_clients_rouse(sim, 50); /* so that acknowledgements are under way */
    }
    return sim->rosters.victim != 0 || is_reached(sim);
}

static void kill_leader_during_change(struct sim *sim)
{
    struct sim_rosters *rosters = &sim->rosters;
    propose_roles(sim);
    rosters->aims = true;
    rosters->victim = 0;
    script_await(sim, is_hit_or_reached, SETTLE_MS, "a change ends");
    rosters->aims = false;
    if (rosters->victim == 0) {
        return;
    }
    script_pass_ms(sim, sim_below(sim, sim_chance(sim, 50) ? 5 : 120));
    script_switch_off(sim, node_set_of(rosters->victim));
    if (node_set_count(rosters->voters) >= 3 && node_set_count(with_role(sim, ROSTER_VOTER)) >= 3) {
        expect_answers(sim, "the world survives its leader's death during a change");
    }
}

/* A minority misses a whole change. When it is back, another one fails. */
static void change_without_minority(struct sim *sim)
{
    const node_set away = pick_minority(sim);
    script_switch_off(sim, away);
    script_pass_ms(sim, 1000);
    propose_roles(sim);
    const bool is_done = wait_reached(sim, 4000);
    expect_answers(sim, "the world survives a change while a minority is down");
    if (is_done && with_role(sim, ROSTER_SPARE) == 0) {
        const node_set next = pick_minority(sim);
        script_switch_off(sim, next);
        script_switch_on(sim, away & ~next);
        expect_answers(sim, "a voter that has missed a change counts for the quorum");
    }
}

/* Of three voters, only a newcomer runs in the end, and one that has never heard of it. */
static void meet_unknown_voter(struct sim *sim)
{
    struct roster_draft draft = sim->rosters.draft;
    const node_set away = pick_minority(sim);
    const unsigned newcomer = sim_pick(sim, with_role(sim, ROSTER_NONE));
    script_switch_off(sim, away);
    draft.head.nodes[sim_pick(sim, sim->rosters.voters & ~away) - 1].role = ROSTER_LEAVING;
    draft.head.nodes[newcomer - 1].role = ROSTER_VOTER;
    sim_draft_new_key(sim, &draft, newcomer, true);
    (void)sim_roster_propose(sim, 0, &draft, SIM_SIGNER_ADMIN);
    script_await(sim, is_reached, SETTLE_MS, "a voter is replaced while another is down");
    script_switch_off(sim, node_set_up_to(sim->node_count) & ~node_set_of(newcomer));
    script_switch_on(sim, away);
    expect_answers(sim, "a node learns the roster without a leader or a link");
}

static void use_spare(struct sim *sim)
{
    const struct sim_rosters *rosters = &sim->rosters;
    struct roster_draft draft = rosters->draft;
    draft.head.spare_after_s = SPARE_AFTER_S;
    (void)sim_roster_propose(sim, 0, &draft, SIM_SIGNER_ADMIN);
    expect_health(sim);
    const node_set voters = rosters->voters, first = pick_minority(sim);
    script_require(sim, voters == with_role(sim, ROSTER_VOTER), "a new roster's roles take effect");
    FOR_EACH_NODE (node, sim_members(sim)) {
        script_request(&sim->nodes[node], "roster suspend-spare 4");
    }
    script_switch_off(sim, first);
    script_pass_ms(sim, SPARE_AFTER_S * 1000 + 1500);
    script_require(sim, rosters->voters == voters, "a suspended spare waits");
    script_pass_ms(sim, 2000);
    const node_set swapped = rosters->voters;
    script_require(sim, (swapped & first) == 0 && node_set_count(swapped) == 3,
                   "a spare replaces a silent voter");
    if (sim_chance(sim, 50)) {
        script_switch_off(sim, pick_minority(sim));
        expect_answers(sim, "with a spare, the world survives two deaths in turn");
        return;
    }
    script_switch_on(sim, first);
    expect_health(sim);
    script_pass_ms(sim, 500);
    script_require(sim, rosters->voters == swapped, "the voter returns as the spare");
}

static void keep_restore_point_with_bare_majority(struct sim *sim)
{
    struct sim_past *past = &sim->past;
    const unsigned long long token = ++past->token;
    script_switch_off(sim, (sim_members(sim) & ~sim->rosters.voters) | pick_minority(sim));
    (void)snprintf(past->line, sizeof past->line, "moments keep %llu m%llu", token, token);
    script_await(sim, sim_moments_ask, OUTAGE_MS, "most voters suffice for a restore point");
}

/* The leader must refuse a new key for a voter that the quorum needs. */
static void revoke_needed_voter(struct sim *sim)
{
    struct roster_draft draft = sim->rosters.draft;
    const node_set voters = sim->rosters.voters, away = pick_minority(sim);
    script_switch_off(sim, (sim_members(sim) & ~voters) | away);
    script_pass_ms(sim, 1000);
    sim_draft_new_key(sim, &draft, sim_pick(sim, voters & ~away), true);
    (void)sim_roster_propose(sim, 0, &draft, SIM_SIGNER_ADMIN);
    script_pass_ms(sim, 500);
    sim->rosters.proposals[0].head.generation = 0;
    expect_answers(sim, "no roster costs the quorum");
}

static bool all_hold_restore_points(struct sim *sim)
{
    bool hold = true;
    FOR_EACH_NODE (number, sim_members(sim)) {
        const struct node *node = sim->nodes[number].node;
        for (uint32_t row = 0; node != NULL && row < node->keeper.list.count; row++) {
            hold &= store_moment_held(node->store, node->keeper.list.moments[row].number);
        }
    }
    return hold;
}

static void aimed_round(struct sim *sim)
{
    const bool has_three = node_set_count(sim->rosters.voters) >= 3;
    const bool may_miss = has_three && sim->rosters.draft.head.generation > 0;
    if (has_three && with_role(sim, ROSTER_SPARE) != 0 && sim_chance(sim, 25)) {
        use_spare(sim);
    } else if (may_miss && node_set_count(sim_members(sim)) == 3 && sim_chance(sim, 50)) {
        meet_unknown_voter(sim);
    } else if (may_miss && sim_chance(sim, 35)) {
        change_without_minority(sim);
    } else if (sim_chance(sim, 15)) {
        keep_restore_point_with_bare_majority(sim);
    } else if (sim_chance(sim, 10)) {
        revoke_needed_voter(sim);
    } else {
        kill_leader_during_change(sim);
    }
    script_switch_on(sim, node_set_up_to(sim->node_count));
    script_pass_ms(sim, 1000);
    expect_health(sim);
    script_await(sim, all_hold_restore_points, SETTLE_MS, "restore points reach all newcomers");
    tidy_up(sim);
}

static void random_round(struct sim *sim)
{
    sim_clients_rouse(sim, 30);
    propose_anything(sim, 0);
    if (sim_chance(sim, 25)) {
        propose_anything(sim, 1);
    }
    (void)wait_reached(sim, sim_below(sim, 6000));
    script_pass_ms(sim, sim_below(sim, sim_chance(sim, 30) ? 5000 : 500));
    sim_net_check(sim);
}

void sim_rosters_run(struct sim *sim)
{
    script_pass_ms(sim, 1000);
    while (sim->failed == 0 && sim->now_ns < sim->end_ns) {
        if (sim->faults == 0) {
            aimed_round(sim);
        } else {
            random_round(sim);
        }
    }
    if (sim->failed == 0) {
        memset(sim->rosters.proposals, 0, sizeof sim->rosters.proposals);
        sim_faults_heal(sim);
        script_pass_ms(sim, 1000);
        expect_health(sim);
        tidy_up(sim);
    }
}

void sim_rosters_print(const struct sim *sim)
{
    const struct sim_rosters *rosters = &sim->rosters;
    printf(", %llu rosters, %u refusals, %u vote changes, %u interruptions, %u installs"
           ", %u new keys, %u rotations, %u swaps",
           (unsigned long long)rosters->draft.head.generation, rosters->refusals, rosters->changes,
           rosters->interruptions, rosters->installs, rosters->new_keys,
           rosters->draft.head.key_count - 1, rosters->swaps);
}

/* The invariant WITNESS, and the scenarios `witness` and `witness-faults`. */
#include <stdio.h>

#include "cluster-sim/sim/script.h"
#include "consensus/timers.h"
#include "replicate/node/node_internal.h"

enum {
    ROUNDS = 5,
    CALM_MS = TIMERS_TRANSFER_MS + 500,
    EXTRA_MS_MAX = 20, /* that a failover may take longer than among full nodes */
    RESUME_MS = 5000,
    SETTLE_MS = 60000,
    SLOWNESS = 10,
    FLUSH_NS = 300000, /* the mean of disk.c */
};

void sim_check_witness(struct sim_node *node)
{
    if (node->node->roster.head.nodes[node->number - 1].lead == ROSTER_LEAD_NEVER) {
        sim_fail(node->sim, SIM_EXIT_INVARIANT + SIM_WITNESS,
                 "WITNESS node %u resumes the world, and is a witness", node->number);
    }
}

/* --- Steps --- */

static void propose_lead(struct sim *sim, const struct sim_node *node, enum roster_lead lead)
{
    struct roster_draft draft = sim->rosters.draft;
    draft.head.nodes[node->number - 1].lead = (uint8_t)lead;
    (void)sim_roster_propose(sim, 0, &draft, SIM_SIGNER_ADMIN);
}

static void await_health(struct sim *sim)
{
    script_await(sim, sim_rosters_are_healthy, SETTLE_MS, "all nodes are up to date");
    script_pass_ms(sim, CALM_MS);
}

/* The node's processor runs for one millisecond of SLOWNESS, until the faults are healed. */
static void crawl(struct sim *sim, void *context, uint64_t argument)
{
    struct sim_node *node = context;
    node->site.flush_ns = sim->healed ? 0 : (SLOWNESS - 1) * FLUSH_NS;
    if (!sim->healed) {
        sim_hold(node, (SLOWNESS - 1) * SIM_MS);
        sim_at(sim, SLOWNESS * SIM_MS, crawl, node, argument);
    }
}

/* So many voters but the leader and `third` that a majority needs `third`. */
static node_set pick_others(struct sim *sim, const struct sim_node *third)
{
    node_set others = sim->rosters.voters & ~node_set_of(script_leader(sim)->number) &
                      ~node_set_of(third->number);
    while (node_set_count(others) > sim->first_count / 2) {
        others &= ~node_set_of(sim_pick(sim, others));
    }
    return others;
}

/* The remaining voters but `third`, which have all that it has. */
static node_set rest_of(const struct sim *sim, node_set behind, const struct sim_node *third)
{
    return sim->rosters.voters & ~behind & ~node_set_of(third->number);
}

static bool is_ahead(struct sim *sim)
{
    uint64_t least = UINT64_MAX;
    sim_clients_rouse(sim, 100);
    FOR_EACH_NODE (number, sim->rosters.voters) {
        const uint64_t last = sim->nodes[number].checked_last;
        least = last < least ? last : least;
    }
    return sim->committed_index > least;
}

/* --- Failovers in which only `third` has the last entries --- */

static unsigned fail_over(struct sim *sim, struct sim_node *third)
{
    await_health(sim);
    if (script_leader(sim) == third) {
        script_move_to(&sim->nodes[third->number % sim->first_count + 1], CALM_MS);
    }
    const node_set behind = pick_others(sim, third), dying = rest_of(sim, behind, third);
    FOR_EACH_NODE (number, behind) {
        sim_cut(sim, script_leader(sim)->number, number, SIM_SECOND);
    }
    script_await(sim, is_ahead, RESUME_MS, "the world goes on without a minority");
    script_switch_off(sim, dying);
    const unsigned ms = script_await(sim, script_world_runs, RESUME_MS, "a node gets the world");
    script_pass_ms(sim, 1000);
    script_switch_on(sim, dying);
    return ms;
}

static unsigned median_pause_ms(struct sim *sim, struct sim_node *third, enum roster_lead lead)
{
    struct sim_pauses pauses = {0};
    propose_lead(sim, third, lead);
    while (pauses.count < ROUNDS) {
        sim_pauses_add(&pauses, fail_over(sim, third));
    }
    printf("seed %llu lead %s: median %u ms, worst %u ms\n", (unsigned long long)sim->seed,
           roster_lead_name(lead), pauses.ms[ROUNDS / 2], pauses.ms[ROUNDS - 1]);
    return pauses.ms[ROUNDS / 2];
}

/* --- The only copy is on the witness --- */

static void lose_leader(struct sim *sim, struct sim_node *witness, bool outruns_log)
{
    await_health(sim);
    struct sim_node *leader = script_leader(sim);
    const node_set behind = pick_others(sim, witness), dying = rest_of(sim, behind, witness);
    const uint64_t last = sim->nodes[node_set_next(behind, 0)].checked_last;
    script_switch_off(sim, behind);
    script_await(sim, is_ahead, RESUME_MS, "the world goes on with its witness");
    for (unsigned ms = 0; outruns_log && sim->failed == 0 && witness->checked_first <= last + 1;
         ms += 1000) {
        script_require(sim, ms < 10 * SETTLE_MS, "the witness truncates its log");
        sim_clients_rouse(sim, 100);
        sim_want_checkpoint(witness);
        script_pass_ms(sim, 1000);
    }
    script_switch_off(sim, dying);
    script_switch_on(sim, behind);
    script_await(sim, script_world_runs, RESUME_MS, "a full node gets the world from the witness");
    sim_replace_disk(leader);
    script_switch_on(sim, dying);
}

void sim_witness_run(struct sim *sim)
{
    if (sim->first_count == 1) {
        return;
    }
    sim->has_steady_disks = true;
    await_health(sim);
    struct sim_node *third = &sim->nodes[1 + sim->seed % sim->first_count];
    /* Of five, two must fail before `third` is needed, and it waits until both links have ended. */
    const unsigned limit_ms = median_pause_ms(sim, third, ROSTER_LEAD_ANY) +
                              (sim->first_count == 3 ? EXTRA_MS_MAX : 1000);
    script_require(sim, median_pause_ms(sim, third, ROSTER_LEAD_AVOID) <= limit_ms,
                   "an avoided node with the last entries stands at once");
    third->site.is_emulated = true;
    sim_crash(third, 100 * SIM_MS);
    script_pass_ms(sim, 1000);
    await_health(sim);
    script_request(third, "stay");
    script_move_to(third, 1000);
    propose_lead(sim, third, ROSTER_LEAD_NEVER);
    await_health(sim);
    script_require(sim, script_leader(sim) != third, "the world leaves a new witness");
    script_require(sim, median_pause_ms(sim, third, ROSTER_LEAD_NEVER) <= limit_ms,
                   "an emulated witness with the last entries hardly delays a failover");
    crawl(sim, third, 0);
    lose_leader(sim, third, false);
    lose_leader(sim, third, true);
    await_health(sim);
}

void sim_witness_faults_run(struct sim *sim)
{
    struct sim_node *witness = &sim->nodes[1 + sim->seed % sim->first_count];
    while (sim->failed == 0 && sim->first_count > 1 && sim->now_ns < sim->end_ns) {
        if (sim->rosters.draft.head.generation != 0) {
            crawl(sim, witness, 0);
            return;
        }
        propose_lead(sim, witness, ROSTER_LEAD_NEVER);
        script_pass_ms(sim, 500);
    }
}

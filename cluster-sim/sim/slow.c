/* The scenario `slow`: a leader is elected, and stays, on disks and links that never get faster. */
#include <stdio.h>

#include "cluster-sim/sim/script.h"
#include "replicate/node/node_internal.h"

enum { SLOW_FAILOVER_MS = 60000 }; /* split votes can repeat */
/* The deadline ends with the handover. The target's election and first commit follow it. */
enum { SLOW_MOVE_MS = 2 * NODE_MOVE_DEADLINE_MS };
enum { UNMEASURED_CABLE_MS = 150 };

static void fail_over(struct sim *sim)
{
    struct sim_node *former = script_leader(sim);
    const uint64_t term = sim->term_newest, begun_ns = sim->now_ns;
    sim_power_off(former);
    script_await(sim, script_world_runs, SLOW_FAILOVER_MS, "a leader is elected");
    printf("seed %llu flush %llu ms, round trip %llu ms: failover in %llu ms and %llu terms\n",
           (unsigned long long)sim->seed, (unsigned long long)(former->site.flush_ns / SIM_MS),
           (unsigned long long)(4 * former->site.cable_ns / SIM_MS),
           (unsigned long long)((sim->now_ns - begun_ns) / SIM_MS),
           (unsigned long long)(sim->term_newest - term));
    sim_return(former);
    script_await_health(sim);
}

/* Discards the measured round trips, as if the peers ran a release that echoes no reports. */
static bool runs_without_round_trips(struct sim *sim)
{
    for (unsigned number = 1; number <= sim->node_count; number++) {
        if (sim_serving(&sim->nodes[number])) {
            group_expect_delays(sim->nodes[number].node->group, 0, 0);
        }
    }
    return script_world_runs(sim);
}

/* Only the backoff of the election timeout can end this election. */
static void fail_over_unmeasured(struct sim *sim)
{
    struct sim_node *former = script_leader(sim);
    for (unsigned number = 1; number <= sim->node_count; number++) {
        sim->nodes[number].site.cable_ns = UNMEASURED_CABLE_MS * SIM_MS;
    }
    sim_power_off(former);
    script_await(sim, runs_without_round_trips, 2 * SLOW_FAILOVER_MS, "elections back off");
    for (unsigned number = 1; number <= sim->node_count; number++) {
        sim->nodes[number].site.cable_ns = 0;
    }
    sim_return(former);
    script_await_health(sim);
}

void sim_slow_run(struct sim *sim)
{
    static const uint64_t flushes_ms[] = {0, 200, 400, 900, 100}, cables_ms[] = {0, 5, 60};
    script_await_health(sim);
    script_pass_ms(sim, 1000);
    for (unsigned number = 1; number <= sim->node_count; number++) {
        struct sim_node *node = &sim->nodes[number];
        node->site.flush_ns = flushes_ms[sim->seed % 5] * SIM_MS;
        node->site.cable_ns = cables_ms[sim->seed / 5 % 3] * SIM_MS;
        node->boot.timers_fixed = sim->seed % 2 == 0;
    }
    do {
        script_cut_all_power(sim);
        script_await_health(sim);
        script_expect_moves(sim, 0, 10000, "a slow leader stays");
        if (sim->node_count > 1) {
            fail_over(sim);
            script_move_to(script_next_to(script_leader(sim)), SLOW_MOVE_MS);
            script_await_health(sim);
        }
        if (sim->node_count > 1 && sim->failed == 0) {
            sim_replace_disk(script_next_to(script_leader(sim)));
            script_await_health(sim);
        }
    } while (sim->failed == 0 && sim->now_ns < sim->end_ns);
    if (sim->node_count > 1 && sim->seed % 15 == 0) { /* nothing else is slow */
        fail_over_unmeasured(sim);
    }
}

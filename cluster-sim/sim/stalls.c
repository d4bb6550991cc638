/* Scheduling gaps: a node's machine does not run it for some milliseconds.
 *
 * In the scenario `stalls` a quiet machine suddenly becomes overloaded. No election may follow.
 * `short-stalls` and `long-stalls` test the timers of dedicated nodes. */
#include <stdio.h>

#include "cluster-sim/sim/script.h"

enum {
    STALL_MS_MIN = 10,
    QUIET_STALL_MS_MAX = 30,
    QUIET_INTERVAL_MS = 5000, /* mean, for each node */
    LOADED_STALL_MS_MAX = 60,
    LOADED_INTERVAL_MS = 250,
    LONG_STALL_MS_MAX = 100,
    LONG_STALL_PERCENT = 2,
    COLD_STALL_MS_MAX = 50,
    COLD_WITHIN_MS = 300,
    OVERLOAD_AFTER_MS = 10000,
    /* A long stall is tolerated only after shorter ones (consensus/timers.h). */
    LONG_AFTER_MS = OVERLOAD_AFTER_MS + 5000,
    SHORT_STALL_MS_MAX = 10,
    SHORT_INTERVAL_MS = 500, /* mean, for each node */
    /* Beyond TIMERS_CAP_MS, and below the configured timeout. */
    REPEATED_STALL_MS = 170,
    REPEATED_INTERVAL_MS = 2000,
    REPEATED_STALLS_TO_LEARN = 4,
};

static void stall(struct sim *sim, void *node, uint64_t ms_max)
{
    sim_hold(node, STALL_MS_MIN * SIM_MS + sim_below(sim, (ms_max - STALL_MS_MIN) * SIM_MS));
}

static void stall_repeatedly(struct sim *sim, void *node, uint64_t loaded)
{
    if (sim->healed) {
        return;
    }
    uint64_t ms_max = QUIET_STALL_MS_MAX, interval_ms = QUIET_INTERVAL_MS;
    if (loaded != 0) {
        bool is_long = sim->now_ns >= LONG_AFTER_MS * SIM_MS && sim_chance(sim, LONG_STALL_PERCENT);
        ms_max = is_long ? LONG_STALL_MS_MAX : LOADED_STALL_MS_MAX;
        interval_ms = LOADED_INTERVAL_MS;
    }
    stall(sim, node, ms_max);
    uint64_t next_ns = ms_max * SIM_MS + sim_below(sim, 2 * (interval_ms - ms_max) * SIM_MS);
    sim_at(sim, next_ns, stall_repeatedly, node, loaded);
}

static void start_all(struct sim *sim, bool loaded)
{
    for (unsigned i = 1; i <= sim->node_count; i++) {
        sim_at(sim, sim_below(sim, SIM_SECOND), stall_repeatedly, &sim->nodes[i], loaded);
    }
}

void sim_stalls_start(struct sim *sim)
{
    start_all(sim, false);
}

void sim_stall_cold(struct sim_node *node)
{
    struct sim *sim = node->sim;
    sim_at(sim, sim_below(sim, COLD_WITHIN_MS * SIM_MS), stall, node, COLD_STALL_MS_MAX);
}

void sim_stalls_run(struct sim *sim)
{
    sim_stalls_start(sim);
    sim_run_until(sim, OVERLOAD_AFTER_MS * SIM_MS);
    uint64_t term = sim->term_newest;
    start_all(sim, true);
    sim_run_until(sim, sim->now_ns + sim->end_ns);
    if (sim->term_newest != term) {
        sim_fail(sim, SIM_EXIT_INVARIANT + SIM_HEARD, "HEARD %llu elections without a fault",
                 (unsigned long long)(sim->term_newest - term));
    }
}

static void stall_briefly(struct sim *sim, void *node, uint64_t unused)
{
    if (!sim->healed) {
        sim_hold(node, (1 + sim_below(sim, SHORT_STALL_MS_MAX)) * SIM_MS);
        sim_at(sim, SHORT_STALL_MS_MAX * SIM_MS + sim_below(sim, 2 * SIM_MS * SHORT_INTERVAL_MS),
               stall_briefly, node, unused);
    }
}

void sim_short_stalls_run(struct sim *sim)
{
    sim->has_steady_disks = true;
    script_await_health(sim);
    for (unsigned i = 1; i <= sim->node_count; i++) {
        stall_briefly(sim, &sim->nodes[i], 0);
    }
    script_expect_moves(sim, 0, sim->end_ns / SIM_MS, "short stalls cause no election");
}

static void stall_leader(struct sim *sim)
{
    sim_clients_rouse(sim, 100);
    script_pass_ms(sim, REPEATED_INTERVAL_MS / 2);
    sim_hold(script_leader(sim), REPEATED_STALL_MS * SIM_MS);
    script_pass_ms(sim, REPEATED_INTERVAL_MS / 2);
}

void sim_long_stalls_run(struct sim *sim)
{
    sim->has_steady_disks = true;
    script_await_health(sim);
    script_pass_ms(sim, OVERLOAD_AFTER_MS);
    script_expect_status(script_next_to(script_leader(sim)), "cause none");
    const uint64_t first_term = sim->term_newest;
    for (unsigned i = 0; i < REPEATED_STALLS_TO_LEARN; i++) {
        stall_leader(sim);
    }
    const uint64_t term = sim->term_newest, end_ns = sim->now_ns + sim->end_ns;
    printf("seed %llu: %llu elections before the timers had adapted\n",
           (unsigned long long)sim->seed, (unsigned long long)(term - first_term));
    while (sim->failed == 0 && sim->now_ns < end_ns) {
        stall_leader(sim);
    }
    script_require(sim, sim->term_newest == term, "a leader that keeps stalling stays");
    if (sim->node_count > 1) {
        script_expect_status(script_next_to(script_leader(sim)), "election_ms 200 cause late");
    }
}

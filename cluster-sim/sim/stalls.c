/* Scheduling gaps: a node's machine does not run it for some milliseconds.
 *
 * In the scenario `stalls` a quiet machine suddenly becomes overloaded. No election may follow. */
#include "cluster-sim/sim/sim.h"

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

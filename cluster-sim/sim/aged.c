/* The scenario `aged`: log indexes and the machines' milliseconds pass 2^32, and the cluster
 * outlives hundreds of disks. */
#include "cluster-sim/sim/script.h"

enum { LOST_DISKS = 300, ENTRIES_AHEAD = 900, UPTIME_AHEAD_MS = 60000 };

#define WRAP (1ull << 32)

void sim_aged_prepare(struct sim *sim)
{
    sim->index_base = WRAP - 2 - sim_below(sim, ENTRIES_AHEAD);
    sim->uptime_ns = (WRAP - sim_below(sim, UPTIME_AHEAD_MS)) * SIM_MS;
}

void sim_aged_run(struct sim *sim)
{
    if (sim->node_count == 1) {
        return;
    }
    script_await_health(sim);
    for (unsigned lost = 0; lost < LOST_DISKS && sim->failed == 0; lost++) {
        sim_replace_disk(&sim->nodes[1 + sim_below(sim, sim->node_count)]);
        script_await_health(sim);
        if (sim_chance(sim, 5)) {
            script_cut_all_power(sim);
            script_await_health(sim);
        }
    }
    script_require(sim, sim->committed_index > WRAP, "the log passes index 2^32");
    script_require(sim, sim_node_time(&sim->nodes[1]) > WRAP * SIM_MS, "the uptime passes 2^32 ms");
}

/* The scenario `aged`: log indexes, epochs and the machines' milliseconds pass 2^32, and the
 * cluster outlives hundreds of disks. */
#include "cluster-sim/sim/script.h"
#include "replicate/node/node_internal.h"
#include "replicate/world/world_internal.h"

enum { LOST_DISKS = 300, ENTRIES_AHEAD = 900, UPTIME_AHEAD_MS = 60000, START_MS = 10000 };

#define WRAP (1ull << 32)

void sim_aged_prepare(struct sim *sim)
{
    sim->index_base = WRAP - 2 - sim_below(sim, ENTRIES_AHEAD);
    sim->uptime_ns = (WRAP - sim_below(sim, UPTIME_AHEAD_MS)) * SIM_MS;
}

/* Before the world's first boot, each node acts as if an old world had just been reset. True once
 * all have a checkpoint, without which a restart would begin at epoch 0 again. */
static bool age_epochs(struct sim *sim)
{
    unsigned stored = 0;
    for (unsigned number = 1; number <= sim->node_count; number++) {
        struct node *node = sim->nodes[number].node;
        if (node == NULL || node->filling) {
            continue;
        }
        if (node->world->epoch == 0) {
            node->world->committed = sim->index_base;
            script_require(sim, world_reset(node->world, sim->index_base + 1) == STATUS_OK,
                           "the world is reset");
        } else if (store_checkpoint(node->store)->epoch > sim->index_base) {
            stored++;
        } else {
            node->checkpoint_wanted |= script_world_runs(sim);
        }
    }
    return stored == sim->node_count;
}

void sim_aged_run(struct sim *sim)
{
    if (sim->node_count == 1) {
        return;
    }
    script_await(sim, age_epochs, START_MS, "all nodes store an old epoch");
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
    script_require(sim, sim->failed == 0 && script_leader(sim)->node->world->committed > WRAP,
                   "the world passes epoch 2^32");
    script_require(sim, sim_node_time(&sim->nodes[1]) > WRAP * SIM_MS, "the uptime passes 2^32 ms");
}

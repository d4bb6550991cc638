/* After every few requests the world stamps thousands of pages with the number of that sweep. Each
 * must hold the number before, so a lost write or half an epoch shows. Some sweeps then fill all
 * those pages, which are writable by now: that makes the largest deltas. */
#include <string.h>

#include "cluster-sim/sim/script.h"
#include "include/abi/backlog.h"
#include "replicate/node/node_internal.h"

enum { REQUESTS_PER_SWEEP = 8, FILL_ONE_OF = 5, PAGES_MIN = 1200, SMALLEST_POOL_FRAMES = 8192 };

void sim_sweep_prepare(struct sim *sim)
{
    static const uint32_t pools[] = {SMALLEST_POOL_FRAMES, 3 * SMALLEST_POOL_FRAMES,
                                     EPOCH_WIDE_FRAMES_MIN};
    sim->world_bytes = (uint64_t)EPOCH_WIDE_FRAMES_MIN * SIM_PAGE_BYTES;
    sim->paging.small_pools = true;
    sim->paging.frames = pools[sim->seed % (sizeof pools / sizeof *pools)];
    sim->paging.swept_pages = PAGES_MIN + (uint32_t)sim_below(sim, EPOCH_PAGES_WIDE);
}

/* --- The scenario less-ram --- */

void sim_less_ram_prepare(struct sim *sim)
{
    const uint32_t least = SMALLEST_POOL_FRAMES + DIRTY_PAGES_MAX; /* so the script sees it */
    sim_sweep_prepare(sim);
    sim->paging.frames = EPOCH_WIDE_FRAMES_MIN;
    sim->paging.swept_pages = least + (uint32_t)sim_below(sim, EPOCH_PAGES_WIDE - least);
}

static bool writes_a_wide_epoch(struct sim *sim)
{
    sim_clients_rouse(sim, 5);
    return sim_host(sim) != NULL &&
           image_dirty_pages(world_image(sim_host(sim)->node->world)) > SMALLEST_POOL_FRAMES;
}

static bool has_committed_all(struct sim *sim)
{
    return !writes_a_wide_epoch(sim) && world_pipeline_empty(script_leader(sim)->node->world);
}

static bool applies_slices(struct sim *sim)
{
    bool applies = false;
    for (unsigned i = 1; i <= sim->node_count; i++) {
        applies |= sim_alive(&sim->nodes[i]) && sim->nodes[i].node->slices_index != 0;
    }
    return applies;
}

/* All nodes restart with too few frames for an epoch in their logs, and may lose power in it. */
void sim_less_ram_run(struct sim *sim)
{
    enum { WAIT_MS = 60000 };
    script_await_health(sim);
    for (uint64_t sweeps = 1 + sim_below(sim, 3); sweeps > 0; sweeps--) {
        script_await(sim, writes_a_wide_epoch, WAIT_MS, "an epoch becomes wide");
        script_await(sim, has_committed_all, WAIT_MS, "it is committed");
    }
    sim->paging.frames = sim_chance(sim, 50) ? SMALLEST_POOL_FRAMES : POOL_FRAMES_ENOUGH;
    script_cut_all_power(sim);
    script_await(sim, applies_slices, WAIT_MS, "a node applies an epoch in slices");
    if (sim_chance(sim, 50)) {
        script_pass_ms(sim, sim_below(sim, 300));
        script_cut_all_power(sim);
    }
    script_await(sim, script_world_runs, WAIT_MS, "the world runs on the smaller nodes");
}

/* --- The program --- */

bool sim_sweep_is_due(const struct sim *sim, const struct sim_sweep *sweep, uint64_t requests)
{
    return sim->paging.swept_pages != 0 && sweep->number < requests / REQUESTS_PER_SWEEP;
}

static bool stamp(struct sim_node *node, uint64_t address, uint32_t number)
{
    uint32_t found;
    if (!sim_world_get(node, address, &found, sizeof found)) {
        return false;
    }
    if (found != number) {
        sim_fail(node->sim, SIM_EXIT_INVARIANT + SIM_NO_TEAR,
                 "NO-TEAR node %u: sweep %u finds the stamp %u", node->number, number, found);
    }
    return sim_world_put(node, address, &(uint32_t){number + 1}, sizeof number);
}

static bool fill(struct sim_node *node, uint64_t address, uint32_t number)
{
    uint8_t rest[SIM_PAGE_BYTES - sizeof number];
    memset(rest, (uint8_t)number, sizeof rest);
    return sim_world_put(node, address + sizeof number, rest, sizeof rest);
}

bool sim_sweep_step(struct sim_node *node, struct sim_sweep *sweep)
{
    const uint32_t pages = node->sim->paging.swept_pages;
    const uint64_t in_the_past_ns = 1;
    const uint64_t address =
        ABI_WORLD_BASE + SIM_WORLD_BYTES + (uint64_t)(sweep->cursor % pages) * SIM_PAGE_BYTES;
    if (!sim_world_put(node, ABI_SMALL_EPOCHS_ADDRESS, &in_the_past_ns, sizeof in_the_past_ns) ||
        !(sweep->cursor < pages ? stamp : fill)(node, address, sweep->number)) {
        return false;
    }
    if (++sweep->cursor == (sweep->number % FILL_ONE_OF == 1 ? 2 * pages : pages)) {
        *sweep = (struct sim_sweep){.number = sweep->number + 1};
    }
    return true;
}

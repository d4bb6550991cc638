/* The scenario bad-memory: bits flip in data that the program serves, and dirty bits get lost.
 * No node counts as damaged, so none may give up its disk, and clients check each value. */
#include <stddef.h>

#include "cluster-sim/sim/script.h"
#include "replicate/node/node_internal.h"
#include "replicate/world/image/image_private.h"

enum { ROUNDS = 4, WAIT_MS = 60000, DOWN_MS = 5000, LOST_BITS_MAX = 100 };

/* That of struct sim_state. */
static uint32_t state_page(const struct sim_node *node)
{
    uint32_t first, end;
    node_world_heap(node->node, &first, &end);
    return first;
}

/* A flip in a page that is being written cannot be told from a write. */
static bool state_is_clean(struct sim *sim)
{
    if (!script_world_runs(sim) || !world_drained(sim_host(sim)->node->world)) {
        return false;
    }
    const struct sim_node *leader = sim_host(sim);
    const struct page *entry = image_entry(world_image(leader->node->world), state_page(leader));
    return entry != NULL && entry->state == PAGE_CLEAN && entry->hash != 0;
}

static bool is_reported(struct sim *sim)
{
    bool reports = false;
    sim_clients_rouse(sim, 20);
    for (unsigned i = 1; i <= sim->node_count; i++) {
        const struct sim_node *node = &sim->nodes[i];
        reports |=
            sim_serving(node) && node_condition_is_raised(node->node, CONDITION_MEMORY_ERRORS);
        script_require(sim, node->pool.lossy_writes < 10 * LOST_BITS_MAX,
                       "lost dirty bits are noticed");
    }
    return reports;
}

static void flip_a_value(struct sim *sim)
{
    script_await(sim, state_is_clean, WAIT_MS, "the program's state is clean");
    struct sim_node *leader = script_leader(sim);
    if (sim->failed != 0) {
        return;
    }
    const size_t at =
        offsetof(struct sim_state, keys) + sim_below(sim, SIM_KEYS * sizeof(uint64_t));
    sim_note(sim, leader->number, "FAULT a bit of a stored value flips");
    leader->frames[state_page(leader)][at] ^= (uint8_t)(1u << sim_below(sim, 8));
    leader->flipped_life = leader->life;
    if (sim->node_count > 1 && sim_chance(sim, 50)) {
        sim_crash(script_next_to(leader), DOWN_MS * SIM_MS);
    }
    script_await(sim, is_reported, WAIT_MS, "a flipped bit is reported");
    script_await_health(sim);
    script_request(leader, "scrub");
    script_pass_ms(sim, 1000);
    script_expect_no_status(leader, "memory-errors");
}

static void lose_dirty_bits(struct sim *sim)
{
    script_await(sim, script_world_runs, WAIT_MS, "the world runs");
    struct sim_node *leader = script_leader(sim);
    if (sim->failed == 0) {
        sim_note(sim, leader->number, "FAULT it loses every tenth dirty bit of a page");
        leader->pool.lossy_page = state_page(leader);
        script_await(sim, is_reported, WAIT_MS, "a lost dirty bit is reported");
    }
}

void sim_bad_memory_run(struct sim *sim)
{
    script_await_health(sim);
    for (unsigned round = 0; round < ROUNDS; round++) {
        flip_a_value(sim);
    }
    lose_dirty_bits(sim);
}

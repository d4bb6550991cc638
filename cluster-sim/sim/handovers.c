/* The scenario `handovers`: planned moves under busy clients lose no frame, and repeat none. */
#include <stdio.h>

#include "cluster-sim/sim/script.h"
#include "replicate/node/node_internal.h"

enum { BETWEEN_MS_MAX = 50, DRAIN_MS = 1000, STEP_NS = 50000 };

/* Requests that have reached the switch and no receive ring, once the clients have stopped. */
static int64_t count_missing(struct sim *sim)
{
    sim->quiet = true;
    script_pass_ms(sim, DRAIN_MS);
    sim->quiet = false;
    sim_clients_rouse(sim, 100);
    int64_t missing = (int64_t)sim->lan.requests;
    for (unsigned number = 1; number <= sim->node_count; number++) {
        struct world_facts world;
        world_facts(sim->nodes[number].node->world, &world);
        missing -= (int64_t)world.frames_in;
    }
    return missing;
}

/* Returns as soon as the target runs the world. */
static void move_on(struct sim *sim)
{
    struct sim_node *source = script_leader(sim), *target = script_next_to(source);
    const uint64_t limit_ns = sim->now_ns + NODE_MOVE_DEADLINE_MS * SIM_MS;
    while (sim->failed == 0 && !target->holds_address && sim->now_ns < limit_ns) {
        if (node_move_request(source->node, target->number) == 0) {
            sim_wake(source, STEP_NS);
        }
        sim_run_until(sim, sim->now_ns + STEP_NS);
    }
    script_require(sim, target->holds_address, "a move reaches its target");
}

void sim_handovers_run(struct sim *sim)
{
    script_await_health(sim);
    for (unsigned number = 1; number <= sim->node_count; number++) {
        sim->nodes[number].site.flush_ns = sim->seed % 2 * 5 * SIM_MS;
    }
    const int64_t before = count_missing(sim);
    const uint64_t end_ns = sim->now_ns + sim->end_ns, requests = sim->lan.requests;
    unsigned moves = 0;
    for (; sim->failed == 0 && sim->node_count > 1 && sim->now_ns < end_ns; moves++) {
        script_pass_ms(sim, sim_chance(sim, 25) ? 0 : sim_below(sim, BETWEEN_MS_MAX));
        move_on(sim);
    }
    const int64_t lost = sim->failed == 0 ? count_missing(sim) - before : 0;
    printf("seed %llu: %u moves lost %lld of %llu frames\n", (unsigned long long)sim->seed, moves,
           (long long)lost, (unsigned long long)(sim->lan.requests - requests));
    script_require(sim, lost == 0, "each frame enters the world once");
}

/* The scenario `placement`: the world runs where clients reach it, and does not wander. */
#include "cluster-sim/sim/script.h"
#include "replicate/node/node_internal.h"

enum { FAR_CABLE_MS = 10 };

static void set_gateway(struct sim *sim, bool is_there)
{
    for (unsigned number = 1; number <= sim->node_count; number++) {
        sim->nodes[number].site.lacks_gateway = !is_there;
    }
}

static void try_rivals(struct sim *sim)
{
    sim->lan.rival = SIM_RIVAL_MACHINE;
    script_expect_moves(sim, 0, 11000, "a world keeps its address");
    script_expect_status(script_leader(sim), "also in use by 06:00:00:00:00:02");
    if (sim->node_count > 1) {
        sim_crash(script_leader(sim), SIM_SECOND);
        script_await(sim, script_world_runs, 800, "a failover waits for no probe");
    }
    script_cut_all_power(sim);
    for (unsigned ms = 0; ms < 10000; ms++) {
        script_pass_ms(sim, 1);
        script_require(sim, !script_world_runs(sim), "an address in use is not taken");
    }
    script_expect_status(script_leader(sim), "kind address-taken");
    sim->lan.rival = SIM_RIVAL_NONE;
    script_await(sim, script_world_runs, 9000, "a free address is taken");
    sim->lan.rival = SIM_RIVAL_GATEWAY;
    script_cut_all_power(sim);
    script_await_health(sim);
    sim->lan.rival = SIM_RIVAL_NONE;
    script_pass_ms(sim, 9000);
    script_expect_no_status(script_leader(sim), "kind address-");
}

static void try_dead_gateway(struct sim *sim)
{
    set_gateway(sim, false);
    script_expect_moves(sim, 0, 6000, "a dead gateway moves nothing");
    script_expect_status(script_leader(sim), "kind gateway-lost");
    const uint64_t probes = sim->lan.gateway_probes;
    script_pass_ms(sim, 10000 + sim_below(sim, 4000));
    script_require(sim, sim->lan.gateway_probes - probes <= sim->node_count, "probes become rare");
    set_gateway(sim, true);
    script_expect_moves(sim, 0, 20000, "the gateway's return moves nothing");
    script_expect_no_status(script_leader(sim), "kind gateway-");
}

static void try_far_leader(struct sim *sim)
{
    struct sim_node *far = script_leader(sim);
    far->site.cable_ns = FAR_CABLE_MS * SIM_MS;
    script_expect_moves(sim, 0, 25000, "a short delay moves nothing");
    script_expect_moves(sim, 1, 30000, "the world leaves a far leader once");
    script_move_to(far, 1000);
    script_expect_moves(sim, 1, 90000,
                        "the world leaves a far leader that the owner did not choose");
    script_move_to(far, 1000);
    script_request(far, "stay");
    script_expect_moves(sim, 0, 180000, "the owner's choice holds");
    script_expect_status(far, "kind leader-far");
    for (unsigned number = 1; number <= sim->node_count; number++) {
        sim->nodes[number].site.cable_ns = FAR_CABLE_MS * SIM_MS;
    }
    script_pass_ms(sim, 6000);
    script_move_to(script_next_to(far), 1000);
    script_expect_moves(sim, 0, 50000, "equal delays move nothing");
    for (unsigned number = 1; number <= sim->node_count; number++) {
        sim->nodes[number].site.cable_ns = 0;
    }
}

static void try_lost_gateway(struct sim *sim)
{
    struct sim_node *first = script_leader(sim), *reaching = script_next_to(script_next_to(first));
    set_gateway(sim, false);
    reaching->site.lacks_gateway = false;
    script_expect_moves(sim, 1, 6000, "the world leaves a leader without gateway");
    script_require(sim, script_leader(sim) == reaching,
                   "the world goes to the node with a gateway");
    for (unsigned turn = 0; turn < 5; turn++) {
        first->site.lacks_gateway = !first->site.lacks_gateway;
        script_expect_moves(sim, 0, 5000, "the world does not move back");
    }
    sim_crash(reaching, SIM_SECOND);
    script_pass_ms(sim, 3000);
    script_require(sim, script_leader(sim) == first, "a failover ends on a node with a gateway");
    set_gateway(sim, true);
    script_await_health(sim);
}

static void try_flapping_link(struct sim *sim)
{
    for (unsigned turn = 0; turn <= LINK_FLAPS; turn++) {
        sim_crash(&sim->nodes[2], SIM_SECOND);
        script_await_health(sim);
    }
    script_pass_ms(sim, 3000); /* health does not imply that two followers have reconnected */
    for (unsigned turn = 0; turn < LINK_FLAPS; turn++) {
        script_expect_no_status(&sim->nodes[1], "flapping");
        sim_cut(sim, 1, 2, SIM_SECOND);
        sim_cut(sim, 2, 1, SIM_SECOND);
        script_pass_ms(sim, 3000);
    }
    script_expect_status(&sim->nodes[1], "from node 1 to node 2 is flapping");
    script_pass_ms(sim, LINK_CALM_MS);
    script_expect_no_status(&sim->nodes[1], "flapping");
}

static bool switch_knows_leader(struct sim *sim)
{
    return sim_lan_receiver(sim) != NULL;
}

/* Clients are cut off, so no reply can correct the switch. */
static void try_wrong_switch_entry(struct sim *sim)
{
    struct sim_node *leader = script_leader(sim);
    sim_cut(sim, 0, leader->number, 6 * SIM_SECOND);
    script_pass_ms(sim, 1000);
    for (unsigned turn = 0; turn < 4; turn++) {
        sim_lan_learn(script_next_to(leader));
        script_await(sim, switch_knows_leader, 1100, "a wrong switch entry lasts a second at most");
    }
}

void sim_placement_run(struct sim *sim)
{
    script_await_health(sim);
    try_rivals(sim);
    try_dead_gateway(sim);
    if (sim->node_count > 1) {
        try_far_leader(sim);
        try_lost_gateway(sim);
        try_flapping_link(sim);
        try_wrong_switch_entry(sim);
    }
}

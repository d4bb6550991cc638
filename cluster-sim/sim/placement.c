/* The scenarios `placement` (the world runs where clients reach it, and does not wander) and `slow`
 * (a leader is elected, and stays, on disks and links that never get faster). */
#include <stdio.h>
#include <string.h>

#include "cluster-sim/sim/sim.h"
#include "replicate/node/node_internal.h"

enum { RECOVERY_MS = 60000, SLOW_FAILOVER_MS = 30000, FAR_CABLE_MS = 10 };

/* --- Steps --- */

static void pass_ms(struct sim *sim, uint64_t ms)
{
    sim_run_until(sim, sim->now_ns + ms * SIM_MS);
}

static void require(struct sim *sim, bool holds, const char *what)
{
    if (!holds && sim->failed == 0) {
        sim_fail(sim, SIM_EXIT_LIVENESS, "LIVENESS it does not hold that %s", what);
    }
}

/* After a failure, any node stands in for it. */
static struct sim_node *leader(struct sim *sim)
{
    require(sim, sim_host(sim) != NULL, "there is a leader");
    return sim->failed == 0 ? sim_host(sim) : &sim->nodes[1];
}

static struct sim_node *next_to(struct sim_node *node)
{
    return &node->sim->nodes[node->number % node->sim->node_count + 1];
}

static bool world_runs(struct sim *sim)
{
    return sim_host(sim) != NULL && sim_host(sim)->holds_address;
}

static void await(struct sim *sim, bool (*condition)(struct sim *), uint64_t ms, const char *what)
{
    for (; ms > 0 && sim->failed == 0 && !condition(sim); ms--) {
        pass_ms(sim, 1);
    }
    require(sim, ms > 0, what);
}

static void await_health(struct sim *sim)
{
    await(sim, sim_all_are_voters, RECOVERY_MS, "all nodes become voters");
}

static void expect_moves(struct sim *sim, uint64_t moves, uint64_t ms, const char *what)
{
    const uint64_t term = sim->term_newest;
    pass_ms(sim, ms);
    require(sim, sim->term_newest == term + moves && world_runs(sim), what);
}

static void find_text(void *context, const char *line)
{
    const char **text = context;
    *text = *text != NULL && strstr(line, *text) == NULL ? *text : NULL;
}

static bool answers(struct sim_node *node, const char *request, const char *text)
{
    if (sim_alive(node)) {
        node_management_line(node->node, request, strlen(request), find_text, (void *)&text);
        sim_wake(node, 3000);
    }
    return text == NULL;
}

static void expect_status(struct sim_node *node, const char *text)
{
    require(node->sim, answers(node, "status", text), text);
}

static void expect_no_status(struct sim_node *node, const char *text)
{
    require(node->sim, !answers(node, "status", text), "a condition is absent without its cause");
}

static void move_to(struct sim_node *node, uint64_t ms)
{
    struct sim *sim = node->sim;
    char request[16];
    (void)snprintf(request, sizeof request, "move %u", node->number);
    require(sim, answers(leader(sim), request, "ok"), "a move is accepted");
    pass_ms(sim, ms);
    require(sim, leader(sim) == node, "a move reaches its target");
}

static void cut_all_power(struct sim *sim)
{
    for (unsigned number = 1; number <= sim->node_count; number++) {
        sim_crash(&sim->nodes[number], 100 * SIM_MS);
    }
}

/* --- placement --- */

static void set_gateway(struct sim *sim, bool is_there)
{
    for (unsigned number = 1; number <= sim->node_count; number++) {
        sim->nodes[number].site.lacks_gateway = !is_there;
    }
}

static void try_rivals(struct sim *sim)
{
    sim->lan.rival = SIM_RIVAL_MACHINE;
    expect_moves(sim, 0, 11000, "a world keeps its address");
    expect_status(leader(sim), "also in use by 06:00:00:00:00:02");
    if (sim->node_count > 1) {
        sim_crash(leader(sim), SIM_SECOND);
        await(sim, world_runs, 800, "a failover waits for no probe");
    }
    cut_all_power(sim);
    for (unsigned ms = 0; ms < 10000; ms++) {
        pass_ms(sim, 1);
        require(sim, !world_runs(sim), "an address in use is not taken");
    }
    expect_status(leader(sim), "kind address-taken");
    sim->lan.rival = SIM_RIVAL_NONE;
    await(sim, world_runs, 9000, "a free address is taken");
    sim->lan.rival = SIM_RIVAL_GATEWAY;
    cut_all_power(sim);
    await_health(sim);
    sim->lan.rival = SIM_RIVAL_NONE;
    pass_ms(sim, 9000);
    expect_no_status(leader(sim), "kind address-");
}

static void try_dead_gateway(struct sim *sim)
{
    set_gateway(sim, false);
    expect_moves(sim, 0, 6000, "a dead gateway moves nothing");
    expect_status(leader(sim), "kind gateway-lost");
    const uint64_t probes = sim->lan.gateway_probes;
    pass_ms(sim, 10000 + sim_below(sim, 4000));
    require(sim, sim->lan.gateway_probes - probes <= sim->node_count, "probes become rare");
    set_gateway(sim, true);
    expect_moves(sim, 0, 20000, "the gateway's return moves nothing");
    expect_no_status(leader(sim), "kind gateway-");
}

static void try_far_leader(struct sim *sim)
{
    struct sim_node *far = leader(sim);
    far->site.cable_ns = FAR_CABLE_MS * SIM_MS;
    expect_moves(sim, 0, 25000, "a short delay moves nothing");
    expect_moves(sim, 1, 30000, "the world leaves a far leader once");
    move_to(far, 1000);
    expect_moves(sim, 0, 90000, "the owner's choice holds");
    expect_status(far, "kind leader-far");
    for (unsigned number = 1; number <= sim->node_count; number++) {
        sim->nodes[number].site.cable_ns = FAR_CABLE_MS * SIM_MS;
    }
    pass_ms(sim, 6000);
    move_to(next_to(far), 1000);
    expect_moves(sim, 0, 50000, "equal delays move nothing");
    for (unsigned number = 1; number <= sim->node_count; number++) {
        sim->nodes[number].site.cable_ns = 0;
    }
}

static void try_lost_gateway(struct sim *sim)
{
    struct sim_node *first = leader(sim), *reaching = next_to(next_to(first));
    set_gateway(sim, false);
    reaching->site.lacks_gateway = false;
    expect_moves(sim, 1, 6000, "the world leaves a leader without gateway");
    require(sim, leader(sim) == reaching, "the world goes to the node with a gateway");
    for (unsigned turn = 0; turn < 5; turn++) {
        first->site.lacks_gateway = !first->site.lacks_gateway;
        expect_moves(sim, 0, 5000, "the world does not move back");
    }
    sim_crash(reaching, SIM_SECOND);
    pass_ms(sim, 3000);
    require(sim, leader(sim) == first, "a failover ends on a node with a gateway");
    set_gateway(sim, true);
    await_health(sim);
}

static void try_flapping_link(struct sim *sim)
{
    for (unsigned turn = 0; turn <= LINK_FLAPS; turn++) {
        sim_crash(&sim->nodes[2], SIM_SECOND);
        await_health(sim);
    }
    for (unsigned turn = 0; turn < LINK_FLAPS; turn++) {
        expect_no_status(&sim->nodes[1], "flapping");
        sim_cut(sim, 1, 2, SIM_SECOND);
        sim_cut(sim, 2, 1, SIM_SECOND);
        pass_ms(sim, 3000);
    }
    expect_status(&sim->nodes[1], "from node 1 to node 2 is flapping");
    pass_ms(sim, LINK_CALM_MS);
    expect_no_status(&sim->nodes[1], "flapping");
}

void sim_placement_run(struct sim *sim)
{
    await_health(sim);
    try_rivals(sim);
    try_dead_gateway(sim);
    if (sim->node_count > 1) {
        try_far_leader(sim);
        try_lost_gateway(sim);
        try_flapping_link(sim);
    }
}

/* --- slow --- */

static void fail_over(struct sim *sim)
{
    struct sim_node *former = leader(sim);
    const uint64_t term = sim->term_newest, begun_ns = sim->now_ns;
    sim_power_off(former);
    await(sim, world_runs, SLOW_FAILOVER_MS, "a leader is elected");
    printf("seed %llu flush %llu ms, round trip %llu ms: failover in %llu ms and %llu terms\n",
           (unsigned long long)sim->seed, (unsigned long long)(former->site.flush_ns / SIM_MS),
           (unsigned long long)(4 * former->site.cable_ns / SIM_MS),
           (unsigned long long)((sim->now_ns - begun_ns) / SIM_MS),
           (unsigned long long)(sim->term_newest - term));
    sim_return(former);
    await_health(sim);
}

void sim_slow_run(struct sim *sim)
{
    static const uint64_t flushes_ms[] = {0, 200, 400, 900, 100}, cables_ms[] = {0, 5, 60};
    await_health(sim);
    pass_ms(sim, 1000);
    for (unsigned number = 1; number <= sim->node_count; number++) {
        struct sim_node *node = &sim->nodes[number];
        node->site.flush_ns = flushes_ms[sim->seed % 5] * SIM_MS;
        node->site.cable_ns = cables_ms[sim->seed / 5 % 3] * SIM_MS;
        node->boot.timers_fixed = sim->seed % 2 == 0;
    }
    do {
        cut_all_power(sim);
        await_health(sim);
        expect_moves(sim, 0, 10000, "a slow leader stays");
        if (sim->node_count > 1) {
            fail_over(sim);
            move_to(next_to(leader(sim)), NODE_MOVE_DEADLINE_MS);
            await_health(sim);
        }
        if (sim->node_count > 1 && sim->failed == 0) {
            sim_replace_disk(next_to(leader(sim)));
            await_health(sim);
        }
    } while (sim->failed == 0 && sim->now_ns < sim->end_ns);
}

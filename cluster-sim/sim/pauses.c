/* The scenario `pauses`: how long no node runs the world after a dedicated leader has lost power. */
#include <stdio.h>

#include "cluster-sim/sim/script.h"

enum {
    ROUNDS = 9,
    CALM_MS = 4000,
    STALL_MS_MIN = 50,
    STALL_MS_MAX = 1000,
    IDLE_MS = 10000,
    FORGET_MS = 180000, /* until a false failover no longer lengthens the timeout */
    REBOOT_MS = 1000,
    WAIT_MS_MAX = 5000,
};

static void work(struct sim *sim)
{
    script_pass_ms(sim, sim_below(sim, 100));
}

static void move(struct sim *sim)
{
    script_move_to(script_next_to(script_leader(sim)), 10 + sim_below(sim, 2000));
}

static void idle(struct sim *sim)
{
    sim->quiet = true;
    script_pass_ms(sim, IDLE_MS + sim_below(sim, 100));
}

static void fail_falsely(struct sim *sim)
{
    const uint64_t stall_ms = STALL_MS_MIN + sim_below(sim, STALL_MS_MAX - STALL_MS_MIN);
    sim_hold(script_leader(sim), stall_ms * SIM_MS);
    script_expect_moves(sim, 1, 2 * stall_ms + sim_below(sim, 10000), "a stall causes a failover");
}

static const struct pause_case {
    const char *name;
    void (*prepare)(struct sim *sim);
    unsigned median_ms_max, worst_ms_max;
    unsigned rest_ms; /* without clients, after the failover */
} cases[] = {
    {"busy", work, 35, 60, 0},
    {"after a move", move, 35, 60, 0},
    {"idle", idle, 180, 180, 0},
    {"after a false failover", fail_falsely, 180, 180, FORGET_MS},
};

static unsigned measure(struct sim *sim, const struct pause_case *which)
{
    script_await_health(sim);
    script_pass_ms(sim, CALM_MS);
    which->prepare(sim);
    const uint64_t term = sim->term_newest;
    sim_crash(script_leader(sim), REBOOT_MS * SIM_MS);
    const unsigned ms = script_await(sim, script_world_runs, WAIT_MS_MAX, "the world runs");
    sim->quiet |= which->rest_ms != 0;
    script_pass_ms(sim, 2 * REBOOT_MS + which->rest_ms);
    script_require(sim, sim->term_newest == term + 1, "a failover takes one election");
    sim->quiet = false;
    sim_clients_rouse(sim, 100);
    return ms;
}

void sim_pauses_run(struct sim *sim)
{
    sim->has_steady_disks = true;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0] && sim->node_count > 1; i++) {
        struct sim_pauses pauses = {0};
        while (pauses.count < ROUNDS) {
            sim_pauses_add(&pauses, measure(sim, &cases[i]));
        }
        const unsigned median_ms = pauses.ms[ROUNDS / 2], worst_ms = pauses.ms[ROUNDS - 1];
        printf("seed %llu %s: median %u ms, worst %u ms\n", (unsigned long long)sim->seed,
               cases[i].name, median_ms, worst_ms);
        script_require(sim, median_ms <= cases[i].median_ms_max, "the median pause is short");
        script_require(sim, worst_ms <= cases[i].worst_ms_max, "the longest pause is short");
    }
}

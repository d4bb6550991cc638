/* The scenario `failover`: how long no node runs the world after its leader has lost power.
 *
 * Three cases take turns, and the median of each is bounded. A pause includes detection, the
 * election and the new leader's first commit. Nodes stall as emulated ones do on a quiet machine. */
#include <stdio.h>

#include "cluster-sim/sim/script.h"
#include "consensus/group_internal.h"
#include "replicate/node/node_internal.h"

enum {
    MEDIAN_MS_MAX = 140,
    CALM_MS = 8000,
    /* The leader fails within this time after all nodes are voters again. */
    SOON_MS = 300,
    REBOOT_MS = 1000,
    WAIT_MS_MAX = 20000,
};

static const char *const case_names[SIM_FAILOVER_CASES] = {"calm", "successive", "joined"};

bool sim_all_are_voters(struct sim *sim)
{
    for (unsigned i = 1; i <= sim->node_count; i++) {
        const struct sim_node *node = &sim->nodes[i];
        if (!sim_serving(node) || node->damaged || node->node->filling) {
            return false;
        }
        struct group_facts facts;
        group_facts(node->node->group, &facts);
        if (!facts.voter || !facts.majority || facts.applied_index < sim->committed_index) {
            return false;
        }
    }
    return script_world_runs(sim);
}

void sim_pauses_add(struct sim_pauses *pauses, unsigned ms)
{
    unsigned at = pauses->count++;
    for (; at > 0 && pauses->ms[at - 1] > ms; at--) {
        pauses->ms[at] = pauses->ms[at - 1];
    }
    pauses->ms[at] = ms;
}

static void measure(struct sim *sim, enum sim_failover_case which)
{
    if (which == SIM_FAILOVER_JOINED) {
        script_pass_ms(sim, REBOOT_MS + TIMERS_SETTLE_MS); /* one newcomer at a time */
    }
    script_await(sim, sim_all_are_voters, WAIT_MS_MAX, "all nodes become voters");
    if (which == SIM_FAILOVER_JOINED && sim->failed == 0) {
        sim_replace_disk(&sim->nodes[sim_host(sim)->number % sim->node_count + 1]);
        script_await(sim, sim_all_are_voters, WAIT_MS_MAX, "all nodes become voters");
    }
    script_pass_ms(sim, (which == SIM_FAILOVER_CALM ? CALM_MS : 0) + sim_below(sim, SOON_MS));
    script_await(sim, script_world_runs, WAIT_MS_MAX, "the world runs");
    if (sim->failed != 0) {
        return;
    }
    sim_crash(sim_host(sim), REBOOT_MS * SIM_MS);
    sim_pauses_add(&sim->pauses[which],
                   script_await(sim, script_world_runs, WAIT_MS_MAX, "the world runs"));
    if (sim->failed == 0) {
        sim_stall_cold(sim_host(sim));
    }
}

void sim_failover_run(struct sim *sim)
{
    if (sim->node_count == 1) {
        return;
    }
    sim_stalls_start(sim);
    while (sim->failed == 0 && sim->now_ns < sim->end_ns && sim->pauses[0].count < SIM_PAUSES_MAX) {
        measure(sim, SIM_FAILOVER_CALM);
        measure(sim, SIM_FAILOVER_SUCCESSIVE);
        measure(sim, SIM_FAILOVER_JOINED);
    }
    for (unsigned i = 0; i < SIM_FAILOVER_CASES; i++) {
        unsigned median_ms = sim->pauses[i].ms[sim->pauses[i].count / 2];
        if (median_ms > MEDIAN_MS_MAX) {
            sim_fail(sim, SIM_EXIT_LIVENESS, "LIVENESS the median failover (%s) takes %u ms",
                     case_names[i], median_ms);
        }
    }
}

void sim_failover_print(const struct sim *sim)
{
    for (unsigned i = 0; i < SIM_FAILOVER_CASES && sim->pauses[i].count > 0; i++) {
        printf("seed %llu pauses in ms, %s:", (unsigned long long)sim->seed, case_names[i]);
        for (unsigned k = 0; k < sim->pauses[i].count; k++) {
            printf(" %u", sim->pauses[i].ms[k]);
        }
        printf("\n");
    }
}

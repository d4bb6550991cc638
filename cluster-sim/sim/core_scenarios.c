/* The scenarios whose nodes have several cores. */
#include <stdio.h>
#include <string.h>

#include "cluster-sim/sim/script.h"
#include "replicate/node/node_cores.h"
#include "replicate/node/node_internal.h"
#include "replicate/world/image/image_private.h"
#include "replicate/world/world_internal.h"

enum { FEW_PAGES = 40, PAGED_PAGES = 100, STALL_MS = 800 };
enum { BRIEF_HOLD_MS = 500, DRAIN_MS = 150, SLACK_MS = 1000 };

static void prepare(struct sim *sim, uint32_t thread_pages)
{
    static const unsigned late_one_of[] = {5, 20, 100};
    sim->programs = true;
    sim->parallel.thread_pages = thread_pages;
    sim->parallel.late_one_of = late_one_of[sim_below(sim, 3)];
}

void sim_cores_prepare(struct sim *sim)
{
    prepare(sim, FEW_PAGES);
}

void sim_cores_full_prepare(struct sim *sim)
{
    prepare(sim, SIM_THREAD_PAGES_MAX);
}

void sim_cores_large_prepare(struct sim *sim)
{
    sim_sweep_prepare(sim);
    sim->paging.swept_pages = 1 + sim->paging.swept_pages / 8; /* the threads write the rest */
    prepare(sim, SIM_THREAD_PAGES_MAX);
}

void sim_cores_paging_prepare(struct sim *sim)
{
    sim_roaming_prepare(sim);
    sim->paging.frames = POOL_FRAMES_MIN;
    prepare(sim, PAGED_PAGES);
}

/* An outage without a failover, so threads stay lent. */
static void stall_all_disks(struct sim *sim, void *context, uint64_t argument)
{
    if (sim->healed) {
        return;
    }
    sim_note(sim, 0, "FAULT no disk answers for %d ms", STALL_MS);
    for (unsigned number = 1; number <= sim->node_count; number++) {
        sim->nodes[number].disk.hung_until_ns = sim->now_ns + STALL_MS * SIM_MS;
    }
    sim_at(sim, STALL_MS * SIM_MS + sim_below(sim, 2 * SIM_SECOND), stall_all_disks, context,
           argument);
}

void sim_cores_outages_prepare(struct sim *sim)
{
    prepare(sim, FEW_PAGES);
    sim->parallel.limits_outages = true;
    sim_at(sim, SIM_SECOND, stall_all_disks, NULL, 0);
}

static void note(struct sim_parallel *parallel, bool holds, const char *word)
{
    if (holds && strstr(parallel->situations, word) == NULL) {
        const size_t used = strlen(parallel->situations);
        (void)snprintf(parallel->situations + used, sizeof parallel->situations - used, " %s",
                       word);
    }
}

void sim_cores_note_situations(const struct sim_node *node)
{
    struct sim_parallel *parallel = &node->sim->parallel;
    const struct world *world = node->node->world;
    if (machine_cores_have_threads(&node->machine)) {
        note(parallel, world->blocked, "full-epoch");
        note(parallel, image_capture_is_large(world->image), "large-epoch");
        note(parallel, world->image->hot_left > 0, "hot-pages");
        note(parallel, world->paused, "pause");
        note(parallel, world_outage_holds(&world->outage), "outage");
        note(parallel, !world_is_settled(world), "late-step-down");
        note(parallel, world->cores.owes_undo, "late-undo");
        note(parallel, image_owes_eviction(world->image), "late-eviction");
    }
}

void sim_cores_print(const struct sim *sim)
{
    const struct sim_parallel *parallel = &sim->parallel;
    if (parallel->thread_pages != 0) {
        printf(", %llu accesses by other cores, %llu late stops, %llu audits, %llu jobs",
               (unsigned long long)parallel->accesses, (unsigned long long)parallel->late_stops,
               (unsigned long long)parallel->audits, (unsigned long long)parallel->jobs);
        printf(", threads met:%s", parallel->situations);
    }
}

/* --- One core is held in ring 3, and nothing else fails --- */

void sim_cores_held_prepare(struct sim *sim)
{
    prepare(sim, FEW_PAGES);
    sim->parallel.all_have_cores = true;
    sim->parallel.late_one_of = 0;
}

static struct sim_node *hold_leaders_core(struct sim *sim, uint64_t hold_ms)
{
    script_await_health(sim);
    for (unsigned ms = 0; sim->failed == 0; ms++) {
        if (sim_cores_hold_one(script_leader(sim), hold_ms * SIM_MS)) {
            break;
        }
        script_require(sim, ms < 5 * SLACK_MS, "a thread runs on another core");
        script_pass_ms(sim, 1);
    }
    return script_leader(sim);
}

static void expect_answers(struct sim *sim)
{
    const uint64_t released = sim->released;
    sim_clients_rouse(sim, 100);
    script_pass_ms(sim, SLACK_MS);
    script_require(sim, sim->released > released, "the world answers again");
}

static void hold_briefly(struct sim *sim)
{
    (void)hold_leaders_core(sim, BRIEF_HOLD_MS);
    const uint64_t term = sim->term_newest;
    script_pass_ms(sim, DRAIN_MS);
    const uint64_t released = sim->released;
    sim_clients_rouse(sim, 100);
    script_pass_ms(sim, BRIEF_HOLD_MS - DRAIN_MS - 1);
    script_require(sim, sim->released == released, "no epoch closes while a core is held");
    expect_answers(sim);
    script_require(sim, sim->term_newest == term, "a briefly held core causes no election");
}

static void hold_long(struct sim *sim, uint64_t hold_ms)
{
    const struct sim_node *node = hold_leaders_core(sim, hold_ms);
    const uint64_t life = node->life, end_ns = sim->now_ns + hold_ms * SIM_MS;
    if (sim->node_count > 1) {
        script_pass_ms(sim, CORES_HAND_OVER_MS + SLACK_MS);
        script_require(sim, script_leader(sim) != node, "a leader with a late core hands over");
        expect_answers(sim);
    }
    sim_run_until(sim, end_ns);
    script_require(sim, (node->life != life) == (hold_ms > CORES_RESTART_MS),
                   "a node restarts if and only if its core hangs");
}

void sim_cores_held_run(struct sim *sim)
{
    hold_briefly(sim);
    hold_long(sim, CORES_HAND_OVER_MS + 3 * SLACK_MS);
    hold_long(sim, CORES_RESTART_MS + 2 * SLACK_MS);
}

/* Scripted scenarios for worlds that are much larger than their nodes' memory.
 * tests/sim/README.md says what each one proves. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster-sim/sim/sim.h"
#include "include/abi.h"
#include "include/check.h"
#include "replicate/node/node_internal.h"

enum {
    LOOK_MS = 10,
    WAIT_MS_MAX = 120000,
    PASS_PAGES_PER_MINUTE = 100000,
    PASS_PAGES_MAX = 400000,   /* the disks are in this process's memory */
    PASS_FRAMES = 4000,        /* the node takes its smallest map cache */
    PASS_FRAMES_LARGE = 16384, /* a checkpoint has more pages than it can copy */
    ROTTEN_PAGES = 5,
    SMALL_PAGES = 2048,
    LARGE_PAGES = 16384,
    MEASURE_MS = 3000,
};

void sim_roaming_prepare(struct sim *sim)
{
    const uint64_t percent = sim_below(sim, 100);
    sim->world_bytes = percent < 5    ? ABI_WORLD_BYTES_MAX
                       : percent < 15 ? 2ull << 30
                                      : 2ull * SIM_WORLD_BYTES;
    sim->paging.small_pools = sim->paging.roams = true;
    sim->paging.takes_misses = sim_chance(sim, 60);
    sim->paging.dry_runs = sim_chance(sim, 25);
    sim->paging.frames = sim_chance(sim, 50) ? POOL_FRAMES_MIN : 0;
}

static void prepare_passes(struct sim *sim, uint32_t pages)
{
    sim->world_bytes = (uint64_t)(SIM_PASS_PAGE_FIRST + pages) * SIM_PAGE_BYTES;
    sim->paging = (struct sim_paging){.small_pools = true,
                                      .takes_misses = sim->seed % 2 == 1,
                                      .frames = PASS_FRAMES,
                                      .pass_pages = pages};
}

void sim_passes_prepare(struct sim *sim)
{
    const uint64_t wanted = sim->end_ns / SIM_SECOND * PASS_PAGES_PER_MINUTE / 60;
    const uint32_t pages = wanted < PASS_PAGES_MAX ? (uint32_t)wanted : PASS_PAGES_MAX;
    prepare_passes(sim, (pages / SMALL_PAGES + 1) * SMALL_PAGES);
    if (pages > PASS_FRAMES_LARGE && sim->seed % 4 >= 2) {
        sim->paging.frames = PASS_FRAMES_LARGE;
    }
}

/* --- Steps of scripts. After a violation they do nothing. --- */

static void wait_until(struct sim *sim, bool (*condition)(struct sim *), const char *what)
{
    for (unsigned ms = 0; sim->failed == 0 && !condition(sim); ms += LOOK_MS) {
        if (ms >= WAIT_MS_MAX) {
            sim_fail(sim, SIM_EXIT_LIVENESS, "LIVENESS no end of %s within %u ms", what, ms);
        }
        sim_run_until(sim, sim->now_ns + LOOK_MS * SIM_MS);
    }
}

static const struct sim_worker *running_worker(struct sim *sim)
{
    const struct sim_node *leader = sim_host(sim);
    return leader != NULL && leader->was_host ? sim_world_worker(node_world_registers(leader->node))
                                              : NULL;
}

static bool is_amid_pass(struct sim *sim)
{
    const struct sim_worker *worker = running_worker(sim);
    return worker != NULL &&
           (worker->cursor > sim->paging.pass_pages / 3 || !sim_worker_has_work(sim, worker));
}

static bool has_ended_pass(struct sim *sim)
{
    const struct sim_worker *worker = running_worker(sim);
    return worker != NULL && !sim_worker_has_work(sim, worker);
}

static bool is_at_rest(struct sim *sim)
{
    return has_ended_pass(sim) && sim_all_are_voters(sim);
}

static void begin_pass(struct sim *sim, enum sim_value value)
{
    CHECK(sim->paging.pass_count < SIM_PASSES_MAX);
    sim_note(sim, 0, "a pass for value %u begins", (unsigned)value);
    sim->paging.passes[sim->paging.pass_count++] = value;
    sim_clients_rouse(sim, 100);
}

static void run_pass(struct sim *sim, enum sim_value value)
{
    begin_pass(sim, value);
    wait_until(sim, is_at_rest, "a pass");
}

static void cut_power(struct sim *sim)
{
    for (unsigned i = 1; i <= sim->node_count; i++) {
        sim_crash(&sim->nodes[i], 100 * SIM_MS);
    }
}

static void checkpoint_all(struct sim *sim)
{
    for (unsigned i = 1; i <= sim->node_count; i++) {
        sim_want_checkpoint(&sim->nodes[i]);
    }
}

static void save_all(struct sim *sim)
{
    sim_run_until(sim, sim->now_ns + 2 * SIM_SECOND);
    checkpoint_all(sim);
    sim_run_until(sim, sim->now_ns + 2 * SIM_SECOND);
}

static void keep_restore_point(struct sim *sim)
{
    const unsigned long long token = ++sim->past.token;
    (void)snprintf(sim->past.line, sizeof sim->past.line, "moments keep %llu m%llu", token, token);
    wait_until(sim, sim_moments_ask, "keeping a restore point");
}

/* --- Scenarios --- */

void sim_scattered_run(struct sim *sim)
{
    run_pass(sim, SIM_VALUE_ONE);
    begin_pass(sim, SIM_VALUE_TWO);
    if (sim->node_count > 1 && sim->failed == 0) {
        sim_replace_disk(&sim->nodes[1 + sim_below(sim, sim->node_count)]);
    }
    wait_until(sim, is_amid_pass, "a third of a pass");
    sim->paging.frames = POOL_FRAMES_ENOUGH; /* less than the logs may have changed */
    cut_power(sim);
    wait_until(sim, is_at_rest, "the recovery");
}

void sim_full_run(struct sim *sim)
{
    run_pass(sim, SIM_VALUE_ONE);
    keep_restore_point(sim);
    run_pass(sim, SIM_VALUE_TWO);
    keep_restore_point(sim);
    begin_pass(sim, SIM_VALUE_DENSE); /* more than the log keeps for a node that is away */
    if (sim->node_count > 1 && sim->failed == 0) {
        struct sim_node *away = &sim->nodes[1 + sim_below(sim, sim->node_count)];
        sim_power_off(away);
        wait_until(sim, has_ended_pass, "a pass");
        sim_boot(away);
    }
    wait_until(sim, is_at_rest, "a catch-up");
    keep_restore_point(sim);
    run_pass(sim, SIM_VALUE_ZEROS);
}

static bool all_are_repaired(struct sim *sim)
{
    for (unsigned i = 1; i <= sim->node_count; i++) {
        if (!sim_page_rot_is_repaired(&sim->nodes[i])) {
            return false;
        }
    }
    return true;
}

/* No node counts as damaged, so one that restarts or gives up its disk is a violation. */
void sim_cold_rot_run(struct sim *sim)
{
    run_pass(sim, SIM_VALUE_ONE);
    save_all(sim);
    for (unsigned round = 0; round < ROTTEN_PAGES && sim->node_count > 1; round++) {
        const bool by_scrub = round > 0;
        wait_until(sim, is_at_rest, "a repair");
        if (sim->failed != 0) {
            return;
        }
        struct sim_node *node = by_scrub ? &sim->nodes[1 + round % sim->node_count] : sim_host(sim);
        const uint32_t at = (uint32_t)sim_below(sim, sim->paging.pass_pages);
        const uint32_t page = sim_worker_page(sim, at);
        const bool rots = sim_page_rot(node, page);
        CHECK(rots);
        if (by_scrub || node->frames[page] != NULL) {
            sim_scrub(node);
        } else {
            run_pass(sim, SIM_VALUE_ONE);
        }
        wait_until(sim, all_are_repaired, "a repair");
    }
}

/* --- What operations cost --- */

static void fail_over(struct sim *sim)
{
    sim_crash(sim_host(sim), SIM_SECOND);
}

static void rewind_world(struct sim *sim)
{
    const struct moment_list *list = &sim_host(sim)->node->keeper.list;
    CHECK(list->count > 0);
    (void)snprintf(sim->past.line, sizeof sim->past.line, "rewind %llu %u",
                   (unsigned long long)++sim->past.token, list->moments[0].number);
    wait_until(sim, sim_moments_ask, "a rewind");
    if (sim->past.rewinds != 1) {
        sim_fail(sim, SIM_EXIT_LIVENESS, "LIVENESS a rewind fails without a fault");
    }
}

static const struct {
    const char *name;
    void (*begin)(struct sim *sim);
} operations[] = {
    {"start", cut_power},           {"failover", fail_over},
    {"checkpoint", checkpoint_all}, {"restore point", keep_restore_point},
    {"rewind", rewind_world},
};

enum { OPERATIONS = sizeof operations / sizeof operations[0] };

/* The mean of all nodes. */
struct cost {
    unsigned long long reads, visits, turns;
};

static struct cost cost_since(const struct sim *sim, struct cost before)
{
    struct cost sum = {sim->paging.read_blocks, sim->paging.node_visits, 0};
    for (unsigned i = 1; i <= sim->node_count; i++) {
        const struct sim_node *node = &sim->nodes[i];
        sum.reads += sim_alive(node) ? store_read_blocks(node->node->store) : 0;
        sum.visits += sim_alive(node) ? store_node_visits(node->node->store) : 0;
        sum.turns += node->turns;
    }
    const unsigned nodes = sim->node_count;
    CHECK(nodes > 0);
    return (struct cost){sum.reads / nodes - before.reads, sum.visits / nodes - before.visits,
                         sum.turns / nodes - before.turns};
}

/* Each cost includes the background work that follows the operation. */
static void measure(struct sim *sim, struct cost costs[OPERATIONS])
{
    run_pass(sim, SIM_VALUE_ONE);
    save_all(sim);
    sim->paging.frames = POOL_FRAMES_ENOUGH; /* a world that fits would be read whole */
    for (unsigned i = 0; i < OPERATIONS && sim->failed == 0; i++) {
        const struct cost before = cost_since(sim, (struct cost){0});
        sim_note(sim, 0, "measuring: %s", operations[i].name);
        operations[i].begin(sim);
        sim_run_until(sim, sim->now_ns + MEASURE_MS * SIM_MS);
        wait_until(sim, is_at_rest, operations[i].name);
        costs[i] = cost_since(sim, before);
    }
}

static void prepare_small(struct sim *sim)
{
    prepare_passes(sim, SMALL_PAGES);
}

void sim_sizes_prepare(struct sim *sim)
{
    prepare_passes(sim, LARGE_PAGES);
    sim->world_bytes = ABI_WORLD_BYTES_MAX;
}

/* The slack is half of the large map's leaves, which no cache holds: a walk exceeds it in reads.
 * That map has five levels for two, and a lookup descends again after each read. */
static bool is_comparable(struct cost small, struct cost large)
{
    const unsigned slack = LARGE_PAGES / SIM_RUN_PAGES / 2;
    return large.reads <= small.reads + slack && large.visits <= small.visits * 25 / 4 + slack &&
           large.turns <= small.turns * 2;
}

void sim_sizes_run(struct sim *sim)
{
    struct cost small[OPERATIONS] = {0}, large[OPERATIONS] = {0};
    struct sim *other = calloc(1, sizeof *other);
    CHECK(other != NULL);
    other->prepare = prepare_small;
    other->pause_ms = sim->pause_ms;
    other->verbose = sim->verbose;
    other->moments = true;
    sim_create(other, sim->seed, sim->node_count, 1);
    measure(other, small);
    if (other->failed != 0) {
        sim_fail(sim, other->failed, "%s (in the small world)", other->failure);
    }
    sim_destroy(other);
    free(other);
    measure(sim, large);
    for (unsigned i = 0; i < OPERATIONS && sim->failed == 0; i++) {
        printf("seed %llu %s, 16 MiB / 700 GiB: %llu / %llu reads, %llu / %llu map nodes, "
               "%llu / %llu turns\n",
               (unsigned long long)sim->seed, operations[i].name, small[i].reads, large[i].reads,
               small[i].visits, large[i].visits, small[i].turns, large[i].turns);
        if (!is_comparable(small[i], large[i])) {
            sim_fail(sim, SIM_EXIT_INVARIANT + SIM_BOUND,
                     "BOUND the cost of a %s grows with the world", operations[i].name);
        }
    }
}

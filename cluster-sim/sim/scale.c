/* Scripted scenarios for worlds that are much larger than their nodes' memory.
 * tests/sim/README.md says what each one proves. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster-sim/sim/script.h"
#include "cluster-sim/sim/sim.h"
#include "consensus/group_internal.h"
#include "consensus/log_internal.h"
#include "include/abi/abi.h"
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

static bool is_within_pass(struct sim *sim)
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
    wait_until(sim, is_within_pass, "a third of a pass");
    sim->paging.frames = POOL_FRAMES_ENOUGH; /* less than the logs may have changed */
    script_cut_all_power(sim);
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

/* A scrub that still runs might have passed the next damaged page. */
static bool all_are_repaired(struct sim *sim)
{
    for (unsigned i = 1; i <= sim->node_count; i++) {
        if (!sim_page_rot_is_repaired(&sim->nodes[i]) || sim->nodes[i].node->repair.scrubs_fast) {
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

/* --- Damage on all disks at once --- */

/* A flipped bit, or a sector that gives EIO. */
static void damage_block(struct sim_node *node, uint32_t level, uint32_t page)
{
    struct sim *sim = node->sim;
    const uint32_t slot = sim_map_slot(node, level, page);
    CHECK(slot != 0);
    const uint64_t at = store_slot_offset(node->node->store, slot) + sim_below(sim, SIM_PAGE_BYTES);
    node->disk.unreadable_at = sim_chance(sim, 40) ? at : 0;
    node->disk.stays_unreadable = sim_chance(sim, 50);
    node->disk.harmed = true;
    sim_disk_flip(node, at);
    sim_note(sim, node->number, "FAULT level %u above page %u %s in slot %u", level, page,
             node->disk.unreadable_at != 0 ? "is unreadable" : "rots", slot);
}

/* Each node but `spared` in another leaf of the worker's last pages, which nothing else changes.
 * One may lose the node above them all, if the others can make up for that. */
static void damage_all(struct sim *sim, const struct sim_node *spared)
{
    const uint32_t end = SIM_PASS_PAGE_FIRST + sim->paging.pass_pages;
    const uint32_t leaves = SMALL_PAGES / STORE_FANOUT, first = (uint32_t)sim_below(sim, leaves);
    const uint64_t inner = spared == NULL ? sim_below(sim, 2ull * sim->node_count) : 0;
    for (unsigned i = 1; i <= sim->node_count; i++) {
        const uint32_t page =
            end - 1 - (first + i) % leaves * STORE_FANOUT - (uint32_t)sim_below(sim, STORE_FANOUT);
        if (&sim->nodes[i] != spared) {
            damage_block(&sim->nodes[i], i == inner ? 2 : sim_chance(sim, 70), page);
        }
    }
}

/* Scrubs each node that is not whole, and does not scrub already. */
static bool all_are_whole(struct sim *sim)
{
    bool whole = is_at_rest(sim);
    for (unsigned i = 1; i <= sim->node_count && whole; i++) {
        whole = !sim->nodes[i].node->repair.scrubs_fast &&
                store_upkeep_deadline_ns(sim->nodes[i].node->store) == UINT64_MAX;
    }
    for (unsigned i = 1, looks = whole; i <= sim->node_count && looks; i++) {
        struct sim_node *node = &sim->nodes[i];
        struct store_holder holder;
        for (uint32_t at = 0; store_holder(node->node->store, at, &holder); at++) {
            if (!sim_map_verify(node, &holder)) {
                sim_scrub(node);
                whole = false;
                break;
            }
        }
        whole &= store_moment_held(node->node->store, 1) && !store_leaks(node->node->store);
    }
    return whole;
}

static void await_repairs(struct sim *sim)
{
    wait_until(sim, all_are_whole, "the repairs");
    for (unsigned i = 1; i <= sim->node_count; i++) {
        sim->nodes[i].disk.unreadable_at = 0;
    }
}

/* The power failure empties the caches. No node counts as damaged, as in sim_cold_rot_run. */
static void rot_cold_blocks(struct sim *sim, bool rebuilds)
{
    struct sim_node *blank = rebuilds ? &sim->nodes[1 + sim_below(sim, sim->node_count)] : NULL;
    damage_all(sim, blank);
    if (blank != NULL) {
        sim_replace_disk(blank);
    }
    for (unsigned i = 1; i <= sim->node_count; i++) {
        if (&sim->nodes[i] != blank) {
            sim_crash(&sim->nodes[i], 100 * SIM_MS);
        }
    }
    wait_until(sim, is_at_rest, "a start");
    for (unsigned i = 1; i <= sim->node_count && sim->failed == 0 && sim_chance(sim, 70); i++) {
        sim_scrub(&sim->nodes[i]);
    }
    if (sim->failed == 0 && sim_chance(sim, 50)) { /* it may interrupt a repair */
        sim_run_until(sim, sim->now_ns + sim_below(sim, 400 * SIM_MS));
        script_cut_all_power(sim);
    }
    if (sim_chance(sim, 50)) {
        run_pass(sim, SIM_VALUE_ONE);
    }
    await_repairs(sim);
}

/* Of a block that a start needs, and that no peer has. */
static uint64_t own_block_offset(struct sim_node *node)
{
    const struct store *store = node->node->store;
    const struct log *log = node->node->group->log;
    const uint64_t index = store_checkpoint(store)->raft_index + 1;
    const uint64_t offsets[] = {
        sim_below(node->sim, DISK_VOTE_BLOCK_FIRST + DISK_VOTE_BLOCKS) * DISK_BLOCK_BYTES,
        store_slot_offset(store, store_superblock(store)->map_root.slot),
        store_slot_offset(store, store_superblock(store)->world_record.slot),
        log->offset + (uint64_t)log_slot_of(log, index)->block * DISK_BLOCK_BYTES,
    };
    return offsets[sim_below(node->sim, index <= log_last_index(log) ? 4 : 3)];
}

static bool disks_are_quiet(struct sim *sim)
{
    bool quiet = is_at_rest(sim);
    for (unsigned i = 1; i <= sim->node_count && quiet; i++) {
        const struct log *log = sim->nodes[i].node->group->log;
        quiet = store_idle(sim->nodes[i].node->store) && log->round == LOG_ROUND_IDLE &&
                log_deadline_ns(log) == UINT64_MAX;
    }
    return quiet;
}

/* All nodes at once, so there is no majority that one could rejoin. */
static void rot_own_blocks(struct sim *sim)
{
    sim_clients_rouse(sim, 100);
    sim_run_until(sim, sim->now_ns + SIM_SECOND);
    wait_until(sim, disks_are_quiet, "quiet disks");
    for (unsigned i = 1; i <= sim->node_count && sim->failed == 0; i++) {
        const uint64_t at = own_block_offset(&sim->nodes[i]) + sim_below(sim, 200);
        sim_note(sim, i, "FAULT byte %llu of its disk rots", (unsigned long long)at);
        sim_crash(&sim->nodes[i], 100 * SIM_MS);
        sim_disk_flip(&sim->nodes[i], at);
    }
    await_repairs(sim);
}

static bool checkpoints_verify(struct sim *sim)
{
    bool all_verify = true;
    for (struct sim_node *node = sim->nodes + 1; node <= sim->nodes + sim->node_count; node++) {
        if (node->rotten && sim_serving(node)) {
            const struct store_holder checkpoint = sim_map_of(store_superblock(node->node->store));
            node->rotten = !sim_map_verify(node, &checkpoint);
        }
        all_verify &= !node->rotten;
    }
    return all_verify;
}

/* Two nodes lose the first leaf, which each epoch changes, so the peers have only other versions.
 * They cannot even apply the log, and must take the leader's checkpoint, or rejoin in turn. */
static void rot_hot_leaves(struct sim *sim)
{
    const unsigned first = (unsigned)sim_below(sim, sim->node_count);
    for (unsigned i = 0; i < sim->node_count; i++) {
        sim_clients_rouse(sim, 100);
        sim_run_until(sim, sim->now_ns + SIM_SECOND);
        sim_want_checkpoint(&sim->nodes[(first + i) % sim->node_count + 1]);
    }
    sim_run_until(sim, sim->now_ns + SIM_SECOND);
    for (unsigned i = 0; i < 2 && sim->failed == 0; i++) {
        struct sim_node *node = &sim->nodes[(first + i) % sim->node_count + 1];
        damage_block(node, 1, 0);
        node->damaged = node->rotten = true;
        node->damaged_id = node->known_id;
        node->disk.stays_unreadable = false;
        sim_power_off(node);
        sim_boot(node);
    }
    wait_until(sim, checkpoints_verify, "the catch-ups");
    await_repairs(sim);
}

/* The map has three levels, so the node above the worker's last pages is not its root. */
void sim_spread_rot_prepare(struct sim *sim)
{
    prepare_passes(sim, 2 * SMALL_PAGES);
}

void sim_spread_rot_run(struct sim *sim)
{
    run_pass(sim, SIM_VALUE_ONE);
    keep_restore_point(sim);
    for (unsigned round = 0; round < 3 && sim->node_count > 2 && sim->failed == 0; round++) {
        save_all(sim);
        rot_cold_blocks(sim, round == 1);
    }
    if (sim->node_count > 2 && sim->failed == 0) {
        rot_hot_leaves(sim);
    }
    if (sim->failed == 0) {
        rot_own_blocks(sim);
    }
}

/* --- Read faults that pass --- */

/* On one node or on all, from some time after their start. Another node may be down meanwhile. */
static void misread_for_a_while(struct sim *sim)
{
    const unsigned victim = 1 + (unsigned)sim_below(sim, sim->node_count);
    const unsigned down = sim_chance(sim, 50) ? victim % sim->node_count + 1 : 0;
    const bool hits_all = sim_chance(sim, 50);
    for (unsigned i = 1; i <= sim->node_count; i++) {
        sim_crash(&sim->nodes[i], i == down && i != victim ? 6 * SIM_SECOND : 100 * SIM_MS);
    }
    sim_run_until(sim, sim->now_ns + sim_below(sim, sim_chance(sim, 50) ? 150 : 2000) * SIM_MS);
    for (unsigned i = 1; i <= sim->node_count; i++) {
        if (sim_serving(&sim->nodes[i]) && sim_chance(sim, 70)) {
            sim_scrub(&sim->nodes[i]);
            /* The faults may then meet it in a restore point. */
            sim_run_until(sim, sim->now_ns + sim_below(sim, 300 * SIM_MS));
        }
    }
    const uint64_t until_ns = sim->now_ns + sim_below(sim, 2 * SIM_SECOND);
    for (unsigned i = 1; i <= sim->node_count; i++) {
        struct sim_node *node = &sim->nodes[i];
        if (hits_all || i == victim) {
            node->disk.misread_percent = sim_chance(sim, 50) ? 100 : 20;
            node->disk.misreads_until_ns = until_ns;
            node->disk.harmed = true;
            sim_note(sim, i, "FAULT %u%% of its reads fail", node->disk.misread_percent);
        }
    }
    sim_clients_rouse(sim, 100);
    sim_run_until(sim, until_ns);
}

/* No node counts as damaged, so none may restart or rejoin. Nor may it drop the restore point. */
void sim_bad_reads_run(struct sim *sim)
{
    run_pass(sim, SIM_VALUE_ONE);
    keep_restore_point(sim);
    run_pass(sim, SIM_VALUE_TWO);
    keep_restore_point(sim);
    save_all(sim);
    for (unsigned round = 0; round < 4 && sim->failed == 0; round++) {
        if (round % 2 == 1) {
            begin_pass(sim, SIM_VALUE_TWO);
        }
        misread_for_a_while(sim);
        for (unsigned i = 1; i <= sim->node_count; i++) {
            if (sim_alive(&sim->nodes[i]) && !store_moment_held(sim->nodes[i].node->store, 1)) {
                sim_fail(sim, SIM_EXIT_INVARIANT + SIM_DURABLE,
                         "DURABLE node %u has given up a restore point of an intact disk", i);
            }
        }
        await_repairs(sim);
    }
}

/* --- What operations cost --- */

static void fail_over(struct sim *sim)
{
    sim_crash(sim_host(sim), SIM_SECOND);
}

/* A rewind costs what has changed since its restore point. So the clients, whose random requests
 * differ between the two worlds, send none from here on. */
static void keep_and_rest(struct sim *sim)
{
    sim->quiet = true;
    keep_restore_point(sim);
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
    {"start", script_cut_all_power},  {"failover", fail_over},  {"checkpoint", checkpoint_all},
    {"restore point", keep_and_rest}, {"rewind", rewind_world},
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
    sim->quiet = false;
    sim_clients_rouse(sim, 100);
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

/* The second thread of the world's program. It runs while no request waits, and reads, writes and
 * discards more pages than a pool holds.
 *
 * A page has one of four values, so old contents come back. The registers say which one, and every
 * access compares the whole page with it. */
#include <string.h>

#include "cluster-sim/sim/sim.h"
#include "include/abi/paging.h"
#include "include/check.h"
#include "include/disk/hash64.h"
#include "replicate/node/node_internal.h"

enum {
    WORDS = SIM_PAGE_BYTES / sizeof(uint64_t),
    ROAMED_PAGE_FIRST = SIM_WORLD_BYTES / SIM_PAGE_BYTES,
    HOT_PAGES = 32,
    OWED_MAX = 512,
    FEW_ACCESSES = 12,
    MANY_ACCESSES = 250,
    MANY_ONE_OF = 32,
    STREAK_ACCESSES = 4,
    PROBE_RIP = 0x10200000,
};

static uint32_t page_count(const struct sim *sim)
{
    return sim->paging.roams ? SIM_ROAMED_PAGES : sim->paging.pass_pages;
}

uint32_t sim_worker_page(const struct sim *sim, uint32_t at)
{
    const uint32_t first = sim->paging.roams ? ROAMED_PAGE_FIRST : SIM_PASS_PAGE_FIRST;
    const uint32_t stride = (uint32_t)(sim->world_bytes / SIM_PAGE_BYTES - first) / page_count(sim);
    return first + (at - at % SIM_RUN_PAGES) * stride + at % SIM_RUN_PAGES;
}

/* --- Contents --- */

static void fill(uint64_t words[WORDS], uint32_t page, enum sim_value value)
{
    memset(words, 0, SIM_PAGE_BYTES);
    for (uint64_t i = 0; value == SIM_VALUE_DENSE && i < WORDS; i++) {
        words[i] = (page + i) * 0x9e3779b97f4a7c15ull;
    }
    if (value != SIM_VALUE_ZEROS) {
        words[page % WORDS] = (uint64_t)page << 8 | value;
    }
}

static enum sim_value value_of(const struct sim *sim, const struct sim_worker *worker, uint32_t at)
{
    if (sim->paging.roams) {
        return (enum sim_value)(worker->values[at / 4] >> at % 4 * 2 & 3);
    }
    const uint32_t passes = worker->pass + (at < worker->cursor);
    return passes == 0 ? SIM_VALUE_ZEROS : sim->paging.passes[passes - 1];
}

static void set_value(struct sim_worker *worker, uint32_t at, enum sim_value value)
{
    const unsigned shift = at % 4 * 2, others = worker->values[at / 4] & ~(3u << shift);
    worker->values[at / 4] = (uint8_t)(others | (unsigned)value << shift);
}

static void compare(struct sim_node *node, uint32_t page, const uint8_t *content,
                    enum sim_value value)
{
    uint64_t expected[WORDS];
    fill(expected, page, value);
    if (memcmp(content, expected, sizeof expected) != 0) {
        sim_fail(node->sim, SIM_EXIT_INVARIANT + SIM_NO_TEAR,
                 "NO-TEAR node %u: page %u was written with value %u, and its mark is %u",
                 node->number, page, (unsigned)value, content[page % WORDS * sizeof(uint64_t)]);
    }
}

/* --- Accesses. Each returns the number of pages done; 0: it has to be repeated. --- */

static uint64_t arrivals_of(struct sim_node *node)
{
    const uint64_t arguments[4] = {ABI_PAGING_ARRIVALS};
    uint64_t result = 0;
    const bool done = node_world_call(node->node, ABI_CALL_PAGING, arguments, &result);
    CHECK(done);
    return result;
}

/* A call for the pages from `at` to the end of their run. */
static uint32_t call_for_run(struct sim_node *node, uint64_t number, uint32_t at)
{
    const uint64_t place = sim_worker_page(node->sim, at) * ABI_PAGE_BYTES;
    const uint64_t bytes = (SIM_RUN_PAGES - at % SIM_RUN_PAGES) * ABI_PAGE_BYTES;
    const uint64_t arguments[4] = {abi_address_of(place), bytes};
    uint64_t result = 0;
    if (!node_world_call(node->node, number, arguments, &result)) {
        return 0;
    }
    CHECK(result <= bytes);
    return (uint32_t)(result / ABI_PAGE_BYTES);
}

static bool touch(struct sim_node *node, struct sim_worker *worker, uint32_t page, bool write)
{
    if (write ? node->rights[page] == PAGE_WRITE : node->rights[page] != PAGE_NONE) {
        return true;
    }
    const bool may_tell = node_world_takes_miss(node->node, false, PROBE_RIP);
    switch (node_world_touch(node->node, page, write, may_tell)) {
    case NODE_TOUCH_READY:
        CHECK(write ? node->rights[page] == PAGE_WRITE : node->rights[page] != PAGE_NONE);
        return node_world_runnable(node->node);
    case NODE_TOUCH_WAITS:
        CHECK(!node_world_runnable(node->node));
        break;
    case NODE_TOUCH_MISS:
        CHECK(node->sim->paging.takes_misses);
        node->sim->paging.told_misses++;
        worker->is_parked = true;
        worker->arrivals = arrivals_of(node);
        break;
    case NODE_TOUCH_LOST:
        sim_fail(node->sim, SIM_EXIT_INVARIANT + SIM_DURABLE,
                 "DURABLE node %u tells the world that page %u is lost, and a majority has it",
                 node->number, page);
        break;
    }
    return false;
}

/* Checks the page, and writes `value` unless it has that. */
static uint32_t access_page(struct sim_node *node, struct sim_worker *worker, uint32_t at,
                            enum sim_value value)
{
    const uint32_t page = sim_worker_page(node->sim, at);
    const enum sim_value before = value_of(node->sim, worker, at);
    if (!touch(node, worker, page, value != before)) {
        if (worker->is_parked && at % STREAK_ACCESSES == 0) {
            (void)call_for_run(node, ABI_CALL_FETCH, at);
        }
        return 0;
    }
    uint8_t *frame = sim_frame_use(node, page, value != before);
    compare(node, page, frame, before);
    if (value != before) {
        fill((uint64_t *)(void *)frame, page, value);
    }
    return 1;
}

/* The first accesses write each page once. */
static void step_roaming(struct sim_node *node, struct sim_worker *worker)
{
    const uint64_t streak = worker->done / STREAK_ACCESSES;
    const uint64_t place = hash64(node->sim->seed, &streak, sizeof streak);
    const uint64_t percent = hash64(place, &worker->done, sizeof worker->done) % 100;
    const uint32_t among = place % 4 == 0 ? HOT_PAGES : SIM_ROAMED_PAGES;
    const bool is_first = worker->done < SIM_ROAMED_PAGES;
    const uint32_t at = (uint32_t)(is_first ? worker->done : (place / 4 + worker->done) % among);
    const bool discards = !is_first && percent == 0;
    enum sim_value value = value_of(node->sim, worker, at);
    if (is_first || percent >= 65) {
        value = value == SIM_VALUE_ONE ? SIM_VALUE_TWO : SIM_VALUE_ONE;
    } else if (percent < 6) {
        value = percent < 3 ? SIM_VALUE_ZEROS : SIM_VALUE_DENSE;
    }
    const uint32_t pages =
        discards ? call_for_run(node, ABI_CALL_DISCARD, at) : access_page(node, worker, at, value);
    for (uint32_t i = 0; i < pages; i++) {
        set_value(worker, at + i, value);
    }
    worker->done += pages > 0;
    worker->owed -= pages > 0;
}

static void step_pass(struct sim_node *node, struct sim_worker *worker)
{
    const enum sim_value value = node->sim->paging.passes[worker->pass];
    const uint32_t at = worker->cursor;
    worker->cursor = at + (value == SIM_VALUE_ZEROS ? call_for_run(node, ABI_CALL_DISCARD, at)
                                                    : access_page(node, worker, at, value));
    if (worker->cursor == page_count(node->sim)) {
        worker->cursor = 0;
        worker->pass++;
    }
}

static void announce(struct sim_node *node, struct sim_worker *worker)
{
    const struct abi_paging paging = {.bytes_max = ABI_WORLD_BYTES_MAX,
                                      .probe_first = PROBE_RIP,
                                      .probe_end = PROBE_RIP + node->sim->paging.takes_misses};
    worker->has_announced = sim_world_put(node, ABI_PAGING_ADDRESS, &paging, sizeof paging);
}

/* --- The thread --- */

void sim_worker_request(const struct sim *sim, struct sim_worker *worker, uint64_t sequence)
{
    const uint64_t pick = hash64(sim->seed, &sequence, sizeof sequence);
    const bool many = worker->done < SIM_ROAMED_PAGES || pick % MANY_ONE_OF == 0;
    if (sim->paging.roams && worker->owed < OWED_MAX) {
        worker->owed += pick / MANY_ONE_OF % (many ? MANY_ACCESSES : FEW_ACCESSES);
    }
}

bool sim_worker_has_work(const struct sim *sim, const struct sim_worker *worker)
{
    return worker->owed > 0 || worker->pass < sim->paging.pass_count;
}

bool sim_worker_step(struct sim_node *node, struct sim_worker *worker, uint64_t resumed)
{
    if (!sim_worker_has_work(node->sim, worker) ||
        (worker->is_parked && worker->resumed == resumed &&
         worker->arrivals == arrivals_of(node))) {
        return false;
    }
    worker->is_parked = false;
    worker->resumed = resumed;
    if (!worker->has_announced) {
        announce(node, worker);
    } else if (node->sim->paging.roams) {
        step_roaming(node, worker);
    } else {
        step_pass(node, worker);
    }
    return true;
}

void sim_worker_check(struct sim_node *node)
{
    struct sim *sim = node->sim;
    const struct world_record *record = world_committed_record(node->node->world);
    const struct sim_worker *committed = sim_world_worker(record->registers);
    if (node->was_host &&
        sim_worker_has_work(sim, sim_world_worker(node_world_registers(node->node)))) {
        sim_fail(sim, SIM_EXIT_LIVENESS, "LIVENESS node %u: a thread still waits for a page",
                 node->number);
    }
    for (uint32_t at = 0; at < page_count(sim) && sim->failed == 0; at++) {
        uint8_t content[SIM_PAGE_BYTES];
        const uint32_t page = sim_worker_page(sim, at);
        if (sim_page_peek(node, page, content, sizeof content)) {
            compare(node, page, content, value_of(sim, committed, at));
        }
    }
}

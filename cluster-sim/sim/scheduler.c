/* The world's scheduler, in place of the Linux layer's. Each request gives idle threads a batch of
 * work. It lends them, or runs them on core 0, and now and then disturbs those that are lent.
 *
 * An action is kept in the registers, so a call that has to wait is repeated before anything else,
 * also on another node. */
#include "cluster-sim/sim/sim.h"
#include "include/abi/outages.h"
#include "include/check.h"
#include "replicate/node/node_internal.h"
#include "replicate/world/world_internal.h"

enum action { IDLE, SET_UP, BEGIN, RUN, LEND, RECALL, UNMAP, FORGET, CROWD };

enum {
    ALL_THREADS = (1 << SIM_THREADS) - 1,
    BURST_MAX = 16, /* instructions on core 0 between attempts to lend */
    AUDIT_ONE_OF = 64,
    DISTURB_ONE_OF = 12,
    UNMAPPED_AMONG = 4, /* the first pages of a thread are in most batches */
};

/* --- Actions. Each returns the next one, or itself if it has to be repeated. --- */

static enum action set_up(struct sim_node *node, struct sim_scheduler *scheduler)
{
    const struct sim_parallel *parallel = &node->sim->parallel;
    const uint64_t limit[4] = {parallel->limits_outages ? ABI_OUTAGE_LIMIT_MS_MIN : 0};
    uint64_t result;
    for (; scheduler->mapped < SIM_THREADS * parallel->thread_pages; scheduler->mapped++) {
        const uint32_t page =
            sim_thread_page(scheduler->mapped % SIM_THREADS, scheduler->mapped / SIM_THREADS);
        if (!sim_space_map(node, 0, page, true) || !sim_space_map(node, 1, page, true)) {
            return SET_UP;
        }
    }
    if (!node_world_call(node->node, ABI_CALL_OUTAGE_LIMIT, limit, &result)) {
        return SET_UP;
    }
    CHECK(result == 0);
    return IDLE;
}

/* The slot of the action's thread, writable. NULL: the world has to wait. */
static struct abi_slot *open_slot(struct sim_node *node, const struct sim_scheduler *scheduler)
{
    const uint64_t address = sim_thread_slot(scheduler->thread);
    const uint16_t none = ABI_RETURN_NONE;
    if (!sim_world_put(node, address + offsetof(struct abi_slot, returned), &none, sizeof none)) {
        return NULL;
    }
    return (void *)(node->frames[(address - ABI_WORLD_BASE) / ABI_PAGE_BYTES] +
                    address % ABI_PAGE_BYTES);
}

static enum action begin(struct sim_node *node, struct sim_scheduler *scheduler)
{
    struct abi_slot *slot = open_slot(node, scheduler);
    if (slot == NULL) {
        return BEGIN;
    }
    sim_thread_begin_batch(node->sim, scheduler->thread, slot);
    scheduler->busy_mask |= 1u << scheduler->thread;
    return LEND;
}

static enum action run(struct sim_node *node, unsigned thread, struct abi_slot *slot)
{
    for (uint64_t left = 1 + sim_below(node->sim, BURST_MAX); left > 0; left--) {
        const struct sim_instruction instruction = sim_thread_decode(node->sim, &slot->program);
        uint8_t *frame = NULL;
        if (instruction.page != 0) {
            frame = sim_space_access(node, sim_thread_space(thread),
                                     ABI_WORLD_BASE + instruction.page * ABI_PAGE_BYTES,
                                     instruction.kind == SIM_WRITE);
            if (frame == NULL) {
                return IDLE;
            }
        }
        sim_thread_retire(node->sim, &slot->program, slot->fpu, frame);
        if (!sim_thread_has_work(&slot->program)) {
            return IDLE;
        }
    }
    return LEND;
}

static enum action run_here(struct sim_node *node, struct sim_scheduler *scheduler)
{
    struct abi_slot *slot = open_slot(node, scheduler);
    if (slot == NULL) {
        return RUN;
    }
    const enum action next = run(node, scheduler->thread, slot);
    if (!sim_thread_has_work(&slot->program)) {
        scheduler->busy_mask &= ~(1u << scheduler->thread);
    }
    return next;
}

static enum action lend(struct sim_node *node, struct sim_scheduler *scheduler)
{
    uint64_t result;
    if (!sim_cores_call(node, ABI_CALL_LEND, sim_thread_slot(scheduler->thread), &result)) {
        return LEND;
    }
    CHECK(result == 0 || result == (uint64_t)-ABI_EAGAIN);
    scheduler->lent_mask |= (uint32_t)(result == 0) << scheduler->thread;
    return IDLE;
}

static enum action recall(struct sim_node *node, struct sim_scheduler *scheduler)
{
    const uint32_t bit = 1u << scheduler->thread;
    uint64_t result;
    if (!sim_cores_call(node, ABI_CALL_RECALL, sim_thread_slot(scheduler->thread), &result)) {
        return RECALL;
    }
    if ((scheduler->unaudited_mask & bit) != 0 || sim_below(node->sim, AUDIT_ONE_OF) == 0) {
        sim_thread_audit(node, scheduler->thread);
    }
    node->forgotten_pages[scheduler->thread] = 0; /* a fault on core 0 maps it again */
    scheduler->lent_mask &= ~bit;
    scheduler->unaudited_mask &= ~bit;
    return IDLE;
}

static enum action act(struct sim_node *node, struct sim_scheduler *scheduler)
{
    const unsigned space = sim_thread_space(scheduler->thread);
    switch ((enum action)scheduler->action) {
    case SET_UP:
        return set_up(node, scheduler);
    case BEGIN:
        return begin(node, scheduler);
    case RUN:
        return run_here(node, scheduler);
    case LEND:
        return lend(node, scheduler);
    case RECALL:
        return recall(node, scheduler);
    case UNMAP:
        return sim_space_map(node, space, scheduler->operand, false) ? FORGET : UNMAP;
    case FORGET:
        if (!sim_space_forget(node, space, scheduler->operand)) {
            return FORGET;
        }
        node->forgotten_pages[scheduler->thread] = scheduler->operand;
        break;
    case CROWD:
        sim_spaces_crowd(node);
        break;
    case IDLE:
        break;
    }
    return IDLE;
}

bool sim_scheduler_step(struct sim_node *node, struct sim_scheduler *scheduler)
{
    const struct world_record *record = &node->node->world->record;
    if (node->sim->parallel.thread_pages != 0 && record->waiting != 0) {
        const uint64_t arguments[4] = {record->wait_deadline_ns, record->wait_resumed};
        uint64_t result;
        (void)node_world_call(node->node, ABI_CALL_WAIT, arguments, &result);
        return true;
    }
    if (scheduler->action == IDLE) {
        return false;
    }
    scheduler->action = act(node, scheduler);
    return true;
}

/* --- Choices --- */

/* For a random thread in `mask`. False: there is none. */
static bool choose(struct sim *sim, struct sim_scheduler *scheduler, enum action action,
                   uint32_t mask)
{
    if (mask == 0) {
        return false;
    }
    do {
        scheduler->thread = (uint32_t)sim_below(sim, SIM_THREADS);
    } while ((mask >> scheduler->thread & 1) == 0);
    scheduler->action = action;
    return true;
}

/* False: the world has to wait. */
static bool find_returned(struct sim_node *node, uint32_t lent_mask, uint32_t *mask)
{
    for (unsigned thread = 0; thread < SIM_THREADS; thread++) {
        const uint64_t address = sim_thread_slot(thread) + offsetof(struct abi_slot, returned);
        uint16_t returned = ABI_RETURN_NONE;
        if ((lent_mask >> thread & 1) != 0 &&
            !sim_world_get(node, address, &returned, sizeof returned)) {
            return false;
        }
        *mask |= (uint32_t)(returned != ABI_RETURN_NONE) << thread;
    }
    return true;
}

static bool disturb(struct sim *sim, struct sim_scheduler *scheduler)
{
    static const enum action actions[] = {RECALL, RECALL, UNMAP, UNMAP, CROWD};
    const enum action action = actions[sim_below(sim, sizeof actions / sizeof *actions)];
    if (sim_below(sim, DISTURB_ONE_OF) != 0 ||
        !choose(sim, scheduler, action, scheduler->lent_mask)) {
        return false;
    }
    scheduler->operand =
        sim_thread_page(scheduler->thread, (uint32_t)sim_below(sim, UNMAPPED_AMONG));
    return true;
}

static bool plan_threads(struct sim_node *node, struct sim_scheduler *scheduler, uint64_t requests)
{
    struct sim *sim = node->sim;
    uint32_t wanted_back = scheduler->unaudited_mask;
    if (!find_returned(node, scheduler->lent_mask, &wanted_back) ||
        choose(sim, scheduler, RECALL, wanted_back)) {
        return true;
    }
    const bool has_work = scheduler->requests != requests;
    if (has_work && choose(sim, scheduler, BEGIN, ALL_THREADS & ~scheduler->busy_mask)) {
        return true;
    }
    scheduler->requests = requests;
    return choose(sim, scheduler, RUN, scheduler->busy_mask & ~scheduler->lent_mask) ||
           disturb(sim, scheduler);
}

/* It is in no hurry, and may first try to lend a thread. */
static void handle_outage(struct sim_node *node)
{
    struct abi_outages outages;
    if (sim_chance(node->sim, 10) &&
        sim_world_get(node, ABI_OUTAGES_ADDRESS, &outages, sizeof outages)) {
        (void)sim_world_put(node, ABI_OUTAGES_HANDLED_ADDRESS, &outages.count,
                            sizeof outages.count);
    }
}

bool sim_scheduler_plan(struct sim_node *node, struct sim_scheduler *scheduler, uint64_t resumed,
                        uint64_t requests)
{
    if (node->sim->parallel.thread_pages == 0) {
        return false;
    }
    if (scheduler->mapped == 0) {
        scheduler->action = SET_UP;
        return true;
    }
    if (scheduler->resumed != resumed) {
        scheduler->resumed = resumed;
        scheduler->unaudited_mask = ALL_THREADS;
    }
    const bool has_action = plan_threads(node, scheduler, requests);
    if (node_world_runnable(node->node) && node_world_has_outage(node->node)) {
        handle_outage(node);
        return true;
    }
    return has_action;
}

void sim_scheduler_check(struct sim_node *node)
{
    if (node->sim->parallel.thread_pages == 0) {
        return;
    }
    const struct world_record *record = world_committed_record(node->node->world);
    if (sim_world_scheduler(record->registers)->busy_mask != 0) {
        sim_fail(node->sim, SIM_EXIT_LIVENESS, "LIVENESS node %u: a thread has not finished",
                 node->number);
    }
    for (unsigned thread = 0; thread < SIM_THREADS; thread++) {
        sim_thread_audit(node, thread);
    }
}

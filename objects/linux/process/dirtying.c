#include "objects/linux/process/dirtying.h"

#include <assert.h>

static_assert(DIRTYING_BATCH_COST <= UINT8_MAX, "batch_pages_max holds the largest batch");

static uint32_t batch_cost(bool is_strict)
{
    return is_strict ? DIRTYING_STRICT_COST : DIRTYING_BATCH_COST;
}

static uint16_t at_most(uint64_t value, uint16_t limit)
{
    return value < limit ? (uint16_t)value : limit;
}

void dirtying_charge(struct dirtying *task, uint32_t pages, uint64_t took_ns,
                     const struct abi_backlog *backlog, bool is_strict)
{
    const bool counts = is_strict || task->is_heavy || backlog->in_flight > 0;
    const uint64_t debt = task->debt_pages + (counts ? pages : 0);
    uint64_t paid = took_ns / DIRTYING_PAGE_NS;
    if (task->committed != (uint16_t)backlog->committed) {
        if (task->has_waited)
            paid += DIRTYING_SERVER_PAGES;
        else if (!task->is_heavy && !is_strict)
            paid += DIRTYING_COMMIT_PAGES;
        task->committed = (uint16_t)backlog->committed;
        task->has_waited = false;
    }
    if (!task->is_heavy)
        task->batch_pages_max = (uint8_t)(batch_cost(is_strict) / DIRTYING_PAGE_COST_MAX);
    task->debt_pages = at_most(debt > paid ? debt - paid : 0, DIRTYING_HEAVY_PAGES);
    task->is_heavy = task->debt_pages >= (task->is_heavy ? 1 : DIRTYING_HEAVY_PAGES);
    task->batch_pages =
        at_most(task->is_heavy ? task->batch_pages + pages : 0, DIRTYING_HEAVY_PAGES);
}

enum dirtying_wait dirtying_decide(const struct dirtying *task, const struct abi_backlog *backlog,
                                   bool is_contended)
{
    if (!task->is_heavy || task->batch_pages < task->batch_pages_max ||
        (!is_contended && backlog->in_flight < DIRTYING_IN_FLIGHT))
        return DIRTYING_NO_WAIT;
    return is_contended ? DIRTYING_WAIT_ALL : DIRTYING_WAIT_OLDEST;
}

void dirtying_begin_batch(struct dirtying *task, uint32_t delta_kib, bool is_strict)
{
    const uint32_t pages = task->batch_pages > 0 ? task->batch_pages : 1;
    /* Of a larger delta, other tasks wrote the rest. */
    const uint32_t cost =
        at_most((uint64_t)pages + delta_kib, (uint16_t)(pages * DIRTYING_PAGE_COST_MAX));
    task->batch_pages_max = (uint8_t)(batch_cost(is_strict) * pages / cost);
    task->batch_pages = 0;
}

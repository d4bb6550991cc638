#include "objects/linux/process/dirtying.h"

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
    task->debt_pages = at_most(debt > paid ? debt - paid : 0, DIRTYING_HEAVY_PAGES);
    task->is_heavy = task->debt_pages >= (task->is_heavy ? 1 : DIRTYING_HEAVY_PAGES);
    task->batch_pages =
        at_most(task->is_heavy ? task->batch_pages + pages : 0, DIRTYING_BATCH_PAGES);
}

enum dirtying_wait dirtying_decide(struct dirtying *task, const struct abi_backlog *backlog,
                                   bool is_contended)
{
    if (task->batch_pages < DIRTYING_BATCH_PAGES ||
        (!is_contended && backlog->in_flight < DIRTYING_IN_FLIGHT))
        return DIRTYING_NO_WAIT;
    task->batch_pages = 0;
    return is_contended ? DIRTYING_WAIT_ALL : DIRTYING_WAIT_OLDEST;
}

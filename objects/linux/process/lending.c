#include "objects/linux/process/lending.h"

#include <string.h>

#include "objects/core/abi_calls.h"
#include "objects/core/console.h"
#include "objects/core/state.h"
#include "objects/linux/memory/budget.h"
#include "objects/linux/memory/space.h"
#include "objects/linux/memory/tables.h"
#include "objects/linux/process/balance.h"
#include "objects/linux/process/cpus.h"
#include "objects/linux/process/nice.h"
#include "objects/linux/process/shares.h"
#include "objects/linux/process/task.h"
#include "objects/linux/process/throttle.h"
#include "objects/linux/process/usage.h"

enum { FXSAVE_BYTES = 512, XSTATE_X87_SSE = 3 };

struct lending {
    uint32_t cpus;
    uint8_t *slots; /* allocated for the first loan */
    uint64_t reserved[2];
    struct loan loans[ABI_CORES_MAX];
};

STATE_VARIABLE(struct lending, lending);

static unsigned cpu_of(const struct loan *loan)
{
    return (unsigned)(loan - STATE(lending).loans);
}

static struct abi_slot *slot_of(const struct loan *loan)
{
    return (struct abi_slot *)(void *)(STATE(lending).slots + cpu_of(loan) * ABI_SLOT_BYTES);
}

static bool has_returned(const struct loan *loan)
{
    return __atomic_load_n(&slot_of(loan)->returned, __ATOMIC_RELAXED) != ABI_RETURN_NONE;
}

uint32_t loan_dirtied_pages(const struct loan *loan)
{
    return __atomic_load_n(&slot_of(loan)->faults, __ATOMIC_RELAXED);
}

uint32_t lending_cpus(void)
{
    return STATE(lending).cpus;
}

const struct loan *loans_next(const struct loan *previous)
{
    const uint32_t rest = lending_cpus() & (previous == NULL ? ~0u : ~1u << cpu_of(previous));
    return rest == 0 ? NULL : &STATE(lending).loans[__builtin_ctz(rest)];
}

bool lending_has(const struct task *task)
{
    return STATE(lending).loans[task->cpu].task == task;
}

bool lending_poll_is_due(void)
{
    for (const struct loan *loan = NULL; (loan = loans_next(loan)) != NULL;) {
        if (has_returned(loan))
            return true;
    }
    return false;
}

/* `task` NULL: the loan ends. */
static void set_task(struct loan *loan, struct task *task)
{
    loan->task = task;
    STATE(lending).cpus ^= 1u << cpu_of(loan);
    threads_set_lending(lending_cpus() != 0);
}

/* --- CPU time --------------------------------------------------------------------------------- */

static void charge_up_to(struct loan *loan, uint64_t total_ns)
{
    if (total_ns <= loan->charged_ns)
        return;
    const uint64_t ns = total_ns - loan->charged_ns;
    loan->charged_ns = total_ns;
    usage_charge_lent(loan->task, ns);
    shares_charge_lent(loan->task, ns);
    nice_charge_lent(loan->task, ns);
}

/* The slot has the time only when the core has stopped. Until then the clock counts, as it does for
 * a turn on core 0. */
void lending_charge(const struct task *task)
{
    struct loan *loan = &STATE(lending).loans[task->cpu];
    if (loan->task == task && task != task_current() && !has_returned(loan))
        charge_up_to(loan, abi_clock() - loan->began_ns);
}

/* --- Lending ---------------------------------------------------------------------------------- */

static uint8_t *fpu_of(const struct task *task)
{
    return (uint8_t *)task->registers - ENTRY_AREA_BYTES;
}

static void fill_slot(struct abi_slot *slot, const struct task *task)
{
    memcpy(&slot->program, task->registers, sizeof slot->program);
    memcpy(slot->fpu, fpu_of(task), entry_xsave != 0 ? sizeof slot->fpu : FXSAVE_BYTES);
    if (entry_xsave == 0) /* fxsave writes no header */
        slot->fpu[FXSAVE_BYTES] = XSTATE_X87_SSE;
    slot->fs_base = task->fs_base;
    slot->gs_base = task->gs_base;
    slot->space = space_tables(task->process->space)->root;
    slot->ran_ns = slot->faults = 0;
    slot->cpu = task->cpu;
    slot->returned = ABI_RETURN_NONE;
}

int lending_run(struct task *task)
{
    struct lending *all = &STATE(lending);
    struct loan *loan = &all->loans[task->cpu];
    CHECK(loan->task == NULL);
    if (all->slots == NULL && (all->slots = budget_take(ABI_CORES_MAX * ABI_SLOT_BYTES)) == NULL)
        return -1;
    task_save_bases(task);
    fill_slot(slot_of(loan), task);
    set_task(loan, task);
    if (abi_call(ABI_CALL_LEND, (uint64_t)slot_of(loan), 0, 0) != 0) {
        set_task(loan, NULL);
        return -1;
    }
    loan->began_ns = abi_clock();
    loan->charged_ns = 0;
    (void)thread_park(loan, ABI_NEVER);
    return (int)task->registers->reserved;
}

/* --- Recalling -------------------------------------------------------------------------------- */

static void read_slot(const struct abi_slot *slot, struct task *task)
{
    memcpy(task->registers, &slot->program, sizeof slot->program);
    memcpy(fpu_of(task), slot->fpu, entry_xsave != 0 ? sizeof slot->fpu : FXSAVE_BYTES);
    task->registers->whole = 1;
    task->registers->reserved = slot->returned; /* another task may get the slot first */
    task->fs_base = slot->fs_base;
    task->gs_base = slot->gs_base;
}

void lending_recall(const struct task *task)
{
    struct loan *loan = &STATE(lending).loans[task->cpu];
    if (loan->task != task)
        return;
    const struct abi_slot *slot = slot_of(loan);
    const int64_t result = abi_call(ABI_CALL_RECALL, (uint64_t)slot, 0, 0);
    (void)result; /* the slot is right in any case */
    read_slot(slot, loan->task);
    charge_up_to(loan, slot->ran_ns);
    throttle_end_loan(task, slot->faults, slot->ran_ns);
    balance_end_loan(loan->task, slot->ran_ns);
    set_task(loan, NULL);
    thread_wake(task->thread);
}

void lending_recall_space(uint64_t root)
{
    for (const struct loan *loan = NULL; (loan = loans_next(loan)) != NULL;) {
        if (slot_of(loan)->space == root)
            lending_recall(loan->task);
    }
}

void lending_recall_all(void)
{
    while (lending_cpus() != 0)
        lending_recall(loans_next(NULL)->task);
}

void lending_recall_woken(void)
{
    for (const struct loan *loan = NULL; (loan = loans_next(loan)) != NULL;) {
        if (loan->task->thread->state != THREAD_PARKED)
            lending_recall(loan->task);
    }
}

void lending_recall_returned(void)
{
    for (const struct loan *loan = NULL; (loan = loans_next(loan)) != NULL;) {
        const struct task *task = loan->task;
        if (has_returned(loan)) {
            lending_recall(task);
            thread_run_next(task->thread);
        }
    }
}

void lending_enter(struct task *task)
{
    lending_recall_woken();
    cpus_choose(task, lending_cpus());
    struct task *holder = STATE(lending).loans[task->cpu].task;
    if (holder != NULL) {
        const uint32_t taken = lending_cpus();
        lending_recall(holder);
        cpus_choose(holder, taken); /* or they would collide again */
    }
    cpus_enter(task);
}

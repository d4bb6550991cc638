#include "objects/linux/process/balance.h"

#include "objects/core/abi_calls.h"
#include "objects/core/state.h"
#include "objects/linux/lib/sysctl.h"
#include "objects/linux/memory/writable_code.h"
#include "objects/linux/process/cpus.h"
#include "objects/linux/process/lending.h"
#include "objects/linux/process/nice.h"
#include "objects/linux/process/shares.h"
#include "objects/linux/process/task.h"
#include "objects/linux/process/throttle.h"
#include "objects/linux/process/usage.h"

struct balance {
    uint64_t resumes;         /* and undos, plus one, when the kernel was last asked */
    uint64_t retry_ns;        /* the kernel has refused a loan: none before then. 0: over */
    uint64_t active_until_ns; /* 0: over, and no thread is lent */
    uint64_t realtime_seen_ns;
    uint32_t realtime_cpus; /* of pinned real-time threads, as of then */
    uint8_t other_cores;    /* of this node */
    bool has_stale_code;
    bool lends_always;
    uint64_t reserved[3];
};

STATE_VARIABLE(struct balance, balance);

/* --- Credit ----------------------------------------------------------------------------------- */

static void add_credit(struct task *task, int us)
{
    us += task->lending_credit_us;
    us = us < CREDIT_US_MAX ? us : CREDIT_US_MAX;
    task->lending_credit_us = (int16_t)(us > -DEBT_US_MAX ? us : -DEBT_US_MAX);
}

/* One long turn may have been a snapshot, or the host's doing. So it only pays off a full debt. */
void balance_earn(struct task *task, uint64_t user_ns)
{
    if (STATE(balance).other_cores != 0)
        add_credit(task, user_ns / 1000 < DEBT_US_MAX ? (int)(user_ns / 1000) : DEBT_US_MAX);
}

void balance_end_loan(struct task *task, uint64_t ran_ns)
{
    balance_earn(task, ran_ns);
    add_credit(task, ran_ns < FUTILE_LOAN_NS ? -FUTILE_LOAN_COST_US : -LOAN_COST_US);
}

/* --- Conditions ------------------------------------------------------------------------------- */

/* NULL: an internal thread, or one whose task has exited. */
static const struct task *task_in(const struct thread *thread)
{
    const struct task *task = task_of_thread(thread);
    return task != NULL && task->thread == thread ? task : NULL;
}

static uint32_t mask_of(const struct thread *thread)
{
    return task_in(thread) == NULL ? UINT32_MAX : cpus_mask_of(task_in(thread));
}

static bool is_movable(const struct task *task)
{
    const struct process *process = task->process;
    return task->thread->priority == 0 && !task->is_traced && !process->is_builtin &&
           !throttle_is_paced(task) && !signal_is_due(task) && process->space != NULL &&
           !(STATE(balance).has_stale_code &&
             writable_code_pins(process->space, process->tasks > 1));
}

static unsigned free_cores(void)
{
    unsigned count = STATE(balance).retry_ns != 0 ? 0 : STATE(balance).other_cores;
    for (uint32_t lent = lending_cpus(); lent != 0 && count > 0; lent &= lent - 1)
        count--;
    return count;
}

/* The CPU numbers under which the task can be lent, so that one of `others` remains for core 0. */
static uint32_t cpus_beside(const struct task *task, uint32_t others)
{
    const uint32_t own = cpus_mask_of(task) & ~lending_cpus() & ~STATE(balance).realtime_cpus;
    others &= ~lending_cpus();
    if (others == 0)
        return 0;
    return (others & (others - 1)) == 0 ? own & ~others : own;
}

/* A waiting thread that would leave core 0 as soon as it got it. */
static bool is_candidate(const struct thread *thread)
{
    const struct task *task = task_in(thread);
    return task != NULL && task->lending_credit_us > 0 && task->record.call == 0 &&
           task->registers != NULL && is_movable(task) && (task->registers->flags & FLAG_TRAP) == 0;
}

/* The CPU numbers under which the current task is worth lending. */
static uint32_t useful_cpus(const struct task *task)
{
    if (STATE(balance).lends_always || threads_top_priority() != 0)
        return cpus_beside(task, UINT32_MAX);
    uint32_t cpus = 0;
    for (const struct thread *thread = threads_first_waiting(); thread != NULL && cpus == 0;
         thread = thread->next)
        cpus = cpus_beside(task, mask_of(thread));
    return cpus;
}

bool balance_is_active(void)
{
    return STATE(balance).active_until_ns != 0;
}

uint64_t balance_lag_ns(uint64_t least_ns)
{
    return lending_cpus() == 0 ? 0 : least_ns < LOAN_LAG_NS ? least_ns : LOAN_LAG_NS;
}

bool balance_lacks_core(void)
{
    const struct thread *first = threads_first_waiting();
    if (first == NULL || first->next == NULL || STATE(balance).retry_ns != 0 || free_cores() > 0)
        return false;
    const struct task *one = task_in(first), *other = task_in(first->next);
    if (one == NULL || other == NULL)
        return false;
    const unsigned allowed = (uint16_t) ~(one->excluded_cpus & other->excluded_cpus);
    return (allowed & (allowed - 1)) != 0 && (is_movable(one) || is_movable(other));
}

/* --- Entries ---------------------------------------------------------------------------------- */

/* As lending_run, if the policy allows it. */
static int try_to_lend(struct task *task)
{
    if ((task->lending_credit_us <= 0 && !STATE(balance).lends_always) || free_cores() == 0 ||
        threads_rest || (task->registers->flags & FLAG_TRAP) != 0)
        return -1;
    const uint32_t cpus = useful_cpus(task);
    if (cpus == 0 || !is_movable(task))
        return -1;
    cpus_choose(task, ~cpus);
    STATE(balance).active_until_ns |= 1; /* `refresh` extends it */
    const int result = lending_run(task);
    if (result < 0) {
        cpus_enter(task);
        STATE(balance).retry_ns = abi_clock() + LOAN_RETRY_NS;
    }
    return result;
}

/* Returns whether the task was lent at all. */
static bool run_elsewhere(struct task *task, struct registers *registers)
{
    task->registers = registers;
    for (bool was_lent = false;; was_lent = true) {
        const int result = try_to_lend(task);
        if (result < 0)
            return was_lent;
        if (result == ABI_RETURN_STEPPED)
            entry_raise_step(registers);
        else
            entry_handle_far_jump(registers);
        throttle_wait();
        signals_deliver(registers, -1);
        task_rest(registers);
        if (result != ABI_RETURN_NONE || STATE(balance).lends_always)
            return true;
    }
}

void balance_end_entry(struct task *task, struct registers *registers)
{
    const struct balance *all = &STATE(balance);
    if (all->other_cores == 0)
        return;
    add_credit(task, -ENTRY_COST_US);
    /* Under emulation, the calls below would add a fifth to a short system call. */
    if (task->lending_credit_us <= 0 && all->active_until_ns == 0 && !all->lends_always)
        return;
    lending_recall_woken();
    (void)run_elsewhere(task, registers);
}

/* A returned thread and the current one trade places. That costs each core one change of address
 * space, and system calls come in bursts, whose rest then needs no hand-off. */
bool balance_begin_tick(struct registers *registers)
{
    if (STATE(balance).other_cores == 0)
        return false;
    lending_recall_returned();
    unsigned cores = free_cores();
    for (const struct thread *thread = threads_first_waiting(); thread != NULL;
         thread = thread->next) {
        if (cores-- == 0)
            return false; /* some have to wait, so the scheduler chooses */
    }
    usage_update(task_current());
    return threads_top_priority() == 0 && run_elsewhere(task_current(), registers);
}

/* --- Rounds of the scheduler ------------------------------------------------------------------ */

void balance_begin_round(void)
{
    struct balance *all = &STATE(balance);
    const uint64_t resumes = abi_info()->resumed + *(const volatile uint64_t *)ABI_UNDO_ADDRESS + 1;
    if (all->resumes == resumes)
        return;
    *all = (struct balance){.resumes = resumes};
    lending_recall_all();
    cpus_note_resume();
    const int64_t cores = abi_call(ABI_CALL_CORES, ABI_CORES_RUNNING, 0, 0);
    all->other_cores = cores > 1 ? (uint8_t)(cores - 1) : 0;
    all->has_stale_code = abi_call(ABI_CALL_CORES, ABI_CORES_STALE_CODE, 0, 0) != 0;
}

static uint32_t find_realtime_cpus(void)
{
    uint32_t cpus = 0;
    for (const struct task *task = NULL; (task = tasks_next(task)) != NULL;) {
        if (task->thread->priority != 0 && cpus_mask_of(task) != (1u << cpus_count()) - 1)
            cpus |= 1u << task->cpu;
    }
    return cpus;
}

static void refresh(struct balance *all, uint64_t now_ns)
{
    if (all->lends_always != (sysctl_get(SYSCTL_SCHED_LEND_ALWAYS) != 0))
        all->lends_always = !all->lends_always;
    if (all->retry_ns != 0 && now_ns >= all->retry_ns)
        all->retry_ns = 0;
    if (lending_cpus() != 0)
        all->active_until_ns = now_ns + 2 * LOAN_POLL_NS;
    else if (all->active_until_ns != 0 && now_ns >= all->active_until_ns)
        all->active_until_ns = 0;
    if ((threads_have_realtime() || all->realtime_cpus != 0) &&
        now_ns - all->realtime_seen_ns >= LOAN_POLL_NS) {
        all->realtime_seen_ns = now_ns;
        all->realtime_cpus = find_realtime_cpus();
    }
}

/* Whether a thread that computes will be left waiting for a core, or for this CPU number. */
static bool is_wanted(unsigned cpu)
{
    const struct thread *thread = threads_first_waiting();
    if (thread == NULL || thread->next == NULL || threads_top_priority() != 0)
        return false;
    for (; thread != NULL; thread = thread->next) {
        const uint32_t mask = mask_of(thread);
        const bool is_blocked =
            (mask & ~lending_cpus()) == 0 ? (mask >> cpu & 1) != 0 : free_cores() == 0;
        if (is_blocked && is_candidate(thread))
            return true;
    }
    return false;
}

/* Returns when to look at it again. CPU timers expire, and writers wait, only on core 0. */
static uint64_t review(const struct loan *loan, uint64_t now_ns)
{
    const struct task *task = loan->task;
    const uint64_t end_ns = loan->began_ns + TURN_NS;
    const bool has_timers = timers_count_computing(task->process);
    if (!is_movable(task) || loan_dirtied_pages(loan) >= LOAN_PAGES_MAX ||
        (now_ns >= end_ns && (has_timers || is_wanted(task->cpu)))) {
        lending_recall(task);
        return ABI_NEVER;
    }
    if (now_ns >= loan->began_ns + loan->charged_ns + LOAN_CHARGE_NS)
        lending_charge(task);
    return has_timers ? end_ns : now_ns + LOAN_POLL_NS;
}

uint64_t balance_poll(uint64_t now_ns)
{
    uint64_t due_ns = ABI_NEVER;
    if (STATE(balance).other_cores == 0)
        return due_ns;
    refresh(&STATE(balance), now_ns);
    lending_recall_woken();
    lending_recall_returned();
    for (const struct loan *loan = NULL; (loan = loans_next(loan)) != NULL;) {
        const uint64_t loan_due_ns = review(loan, now_ns);
        due_ns = loan_due_ns < due_ns ? loan_due_ns : due_ns;
    }
    return due_ns;
}

static bool has_had_less(const struct task *one, const struct task *other)
{
    if (one->cred.uids[REAL] != other->cred.uids[REAL])
        return shares_lead_ns(one) < shares_lead_ns(other);
    return nice_lead_ns(one) < nice_lead_ns(other);
}

void balance_choose(void)
{
    if (STATE(balance).other_cores == 0)
        return;
    /* One that computes, and whose CPU numbers are all lent, waits for the end of a time slice. */
    struct thread *next = threads_first_waiting();
    while (next != NULL && (mask_of(next) & ~lending_cpus()) == 0 && is_candidate(next))
        next = next->next;
    if (next == NULL)
        return;
    thread_run_next(next);
    if (free_cores() == 0 || is_candidate(next) || STATE(balance).lends_always)
        return;
    const struct task *best = NULL;
    for (const struct thread *thread = next->next; thread != NULL; thread = thread->next) {
        if (is_candidate(thread) && cpus_beside(task_in(thread), mask_of(next)) != 0 &&
            (best == NULL || has_had_less(task_in(thread), best)))
            best = task_in(thread);
    }
    if (best != NULL)
        thread_run_next(best->thread);
}

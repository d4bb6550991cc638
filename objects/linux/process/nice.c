#include "objects/linux/process/nice.h"

#include <linux/sched.h>

#include "objects/core/state.h"
#include "objects/linux/process/balance.h"
#include "objects/linux/process/lending.h"
#include "objects/linux/process/side_table.h"
#include "objects/linux/process/task.h"

#define IDLE_LEVEL 26
#define SLACK_NS (TURN_NS / 2)      /* a tolerated lead, so that light work keeps its order */
#define CHARGE_NS_MAX (2 * TURN_NS) /* of a longer turn, most was a snapshot or a failover */

struct nice_leads {
    bool is_contended; /* tasks of different levels compete in this round, */
    int lowest_level;  /* ... whose time counts unscaled */
    uint64_t reserved[3];
    uint64_t lead_ns[THREADS_PROGRAM_STATIC]; /* scaled time, over the rival that has had least */
};

STATE_VARIABLE(struct nice_leads, nice_leads);

static uint64_t *lead_of(const struct task *task)
{
    return TASK_ENTRY(STATE(nice_leads).lead_ns, task, lead_ns);
}

int nice_level(const struct task *task)
{
    return task->scheduling.policy == SCHED_IDLE ? IDLE_LEVEL : task->scheduling.nice;
}

/* The first task of the same user in the run queue from `thread` on, or NULL. */
static const struct task *find_rival(const struct task *task, const struct thread *thread)
{
    for (; thread != NULL; thread = thread->next) {
        const struct task *other = task_of_thread(thread);
        if (other != NULL && other->thread == thread &&
            other->cred.uids[REAL] == task->cred.uids[REAL])
            return other;
    }
    return NULL;
}

static const struct task *next_rival(const struct task *task)
{
    return find_rival(task, task->thread->next);
}

static const struct loan *next_lent_rival(const struct task *task, const struct loan *loan)
{
    do {
        loan = loans_next(loan);
    } while (loan != NULL && loan->task->cred.uids[REAL] != task->cred.uids[REAL]);
    return loan;
}

/* Of `first` and its rivals, also the lent ones. */
static int find_lowest_level(const struct task *first)
{
    int lowest = IDLE_LEVEL;
    for (const struct task *task = first; task != NULL; task = next_rival(task))
        lowest = nice_level(task) < lowest ? nice_level(task) : lowest;
    for (const struct loan *loan = NULL; (loan = next_lent_rival(first, loan)) != NULL;)
        lowest = nice_level(loan->task) < lowest ? nice_level(loan->task) : lowest;
    return lowest;
}

static void choose(const struct task *first)
{
    uint64_t least_ns = UINT64_MAX;
    struct thread *chosen = NULL;
    for (const struct task *task = first; task != NULL; task = next_rival(task))
        least_ns = *lead_of(task) < least_ns ? *lead_of(task) : least_ns;
    const uint64_t lag_ns = balance_lag_ns(least_ns);
    least_ns -= lag_ns;
    for (const struct task *task = first; task != NULL; task = next_rival(task)) {
        *lead_of(task) -= least_ns;
        if (chosen == NULL && (*lead_of(task) <= lag_ns + SLACK_NS || task_is_ending(task)))
            chosen = task->thread;
    }
    for (const struct loan *loan = NULL; (loan = next_lent_rival(first, loan)) != NULL;)
        *lead_of(loan->task) -= *lead_of(loan->task) < least_ns ? *lead_of(loan->task) : least_ns;
    STATE(nice_leads).lowest_level = find_lowest_level(first);
    thread_run_next(chosen);
}

void nice_begin_task(const struct task *task)
{
    if (*lead_of(task) != 0)
        *lead_of(task) = 0;
}

void nice_poll(void)
{
    const struct thread *next = threads_first_waiting();
    const struct task *first = next == NULL ? NULL : task_of_thread(next), *other = first;
    if (first != NULL && first->thread != next) /* it has exited, and only cleans up */
        other = NULL;
    /* Hand-offs cut time slices short, so taking turns would not be fair even among equals. */
    const bool counts_equals = balance_is_active();
    while (other != NULL && !counts_equals && nice_level(other) == nice_level(first))
        other = next_rival(other);
    if (STATE(nice_leads).is_contended != (other != NULL))
        STATE(nice_leads).is_contended = other != NULL;
    if (other != NULL)
        choose(first);
}

uint64_t nice_scale(int levels, uint64_t ns)
{
    uint64_t scaled_ns = ns < CHARGE_NS_MAX ? ns : CHARGE_NS_MAX;
    for (int i = 0; i < levels; i++)
        scaled_ns += scaled_ns / 4;
    return scaled_ns;
}

void nice_end_turn(const struct task *task, uint64_t took_ns)
{
    if (STATE(nice_leads).is_contended && task->thread->priority == 0)
        *lead_of(task) += nice_scale(nice_level(task) - STATE(nice_leads).lowest_level, took_ns);
}

/* The lead is bounded, as the rivals may have no use for that core. */
void nice_charge_lent(const struct task *task, uint64_t ns)
{
    const struct task *first = find_rival(task, threads_first_waiting());
    if (first == NULL)
        return;
    const int levels = nice_level(task) - find_lowest_level(first);
    if (*lead_of(task) < LOAN_LAG_NS + nice_scale(levels, CHARGE_NS_MAX))
        *lead_of(task) += nice_scale(levels, ns);
}

uint64_t nice_lead_ns(const struct task *task)
{
    return *lead_of(task);
}

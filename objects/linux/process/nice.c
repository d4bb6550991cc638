#include "objects/linux/process/nice.h"

#include <linux/sched.h>

#include "objects/core/state.h"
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

static int level_of(const struct task *task)
{
    return task->scheduling.policy == SCHED_IDLE ? IDLE_LEVEL : task->scheduling.nice;
}

/* The next task of the same user in the run queue, or NULL. */
static const struct task *next_rival(const struct task *task)
{
    for (const struct thread *thread = task->thread->next; thread != NULL; thread = thread->next) {
        const struct task *other = task_of_thread(thread);
        if (other != NULL && other->thread == thread &&
            other->cred.uids[REAL] == task->cred.uids[REAL])
            return other;
    }
    return NULL;
}

static void choose(const struct task *first)
{
    uint64_t least_ns = UINT64_MAX;
    int lowest = IDLE_LEVEL;
    struct thread *chosen = NULL;
    for (const struct task *task = first; task != NULL; task = next_rival(task)) {
        least_ns = *lead_of(task) < least_ns ? *lead_of(task) : least_ns;
        lowest = level_of(task) < lowest ? level_of(task) : lowest;
    }
    for (const struct task *task = first; task != NULL; task = next_rival(task)) {
        *lead_of(task) -= least_ns;
        if (chosen == NULL && (*lead_of(task) <= SLACK_NS || task_is_ending(task)))
            chosen = task->thread;
    }
    STATE(nice_leads).lowest_level = lowest;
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
    while (other != NULL && level_of(other) == level_of(first))
        other = next_rival(other);
    if (STATE(nice_leads).is_contended != (other != NULL))
        STATE(nice_leads).is_contended = other != NULL;
    if (other != NULL)
        choose(first);
}

void nice_end_turn(const struct task *task, uint64_t took_ns)
{
    if (!STATE(nice_leads).is_contended || task->thread->priority != 0)
        return;
    uint64_t scaled_ns = took_ns < CHARGE_NS_MAX ? took_ns : CHARGE_NS_MAX;
    for (int level = STATE(nice_leads).lowest_level; level < level_of(task); level++)
        scaled_ns += scaled_ns / 4;
    *lead_of(task) += scaled_ns;
}

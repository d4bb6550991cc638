#include "objects/linux/process/realtime.h"

#include <linux/resource.h>
#include <linux/sched.h>

#include "objects/core/abi_calls.h"
#include "objects/linux/lib/sysctl.h"
#include "objects/linux/process/task.h"
#include "objects/linux/process/throttle.h"
#include "objects/linux/process/turns.h"
#include "objects/linux/signals/numbers.h"

enum { SIGXCPU_INTERVAL_US = 1000000 };

static uint32_t charge_us(uint64_t took_ns)
{
    return (uint32_t)((took_ns < RT_CHARGE_NS_MAX ? took_ns : RT_CHARGE_NS_MAX) / 1000);
}

/* Restores rule 2 for `thread`, and for the chain of owners behind it. */
static void update_priority(struct thread *thread)
{
    for (; thread != NULL; thread = thread->lock_owner) {
        uint8_t priority = realtime_base_priority(thread);
        for (const struct thread *waiter = thread->first_waiter; waiter != NULL;
             waiter = waiter->next_waiter)
            priority = waiter->priority > priority ? waiter->priority : priority;
        if (priority == thread->priority)
            return;
        thread_set_priority(thread, priority);
        throttle_excuse(task_of_thread(thread));
    }
}

void realtime_set_priority(struct thread *thread, uint8_t rt_priority)
{
    /* The part of this turn under an ordinary policy does not count. */
    if (thread->rt_priority == 0)
        thread->busy_us = thread == thread_current() ? -(int64_t)charge_us(task_turn_ns()) : 0;
    thread->rt_priority = rt_priority;
    update_priority(thread);
}

void realtime_set_control(struct thread *thread)
{
    thread->is_control = true;
    update_priority(thread);
}

uint8_t realtime_base_priority(const struct thread *thread)
{
    return thread->rt_priority == 0 && thread->is_control ? CONTROL_PRIORITY : thread->rt_priority;
}

static bool has_control_waiter(const struct thread *owner)
{
    const struct thread *waiter = owner->first_waiter;
    while (waiter != NULL && !waiter->is_control)
        waiter = waiter->next_waiter;
    return waiter != NULL;
}

bool realtime_runs_as_control(const struct thread *thread)
{
    return thread->rt_priority == 0 && thread->priority == CONTROL_PRIORITY &&
           (thread->is_control || has_control_waiter(thread));
}

void realtime_take_over(void)
{
    for (const struct task *task = tasks_next(NULL); task != NULL; task = tasks_next(task))
        update_priority(task->thread);
}

/* --- Priority inheritance --------------------------------------------------------------------- */

bool realtime_would_deadlock(const struct thread *waiter, const struct thread *owner)
{
    while (owner != NULL && owner != waiter)
        owner = owner->lock_owner;
    return owner != NULL;
}

/* It stops at the first reason, so that releasing all waiters does not take quadratic time. */
static bool keeps_priority(const struct thread *owner, const struct thread *former_waiter)
{
    if (former_waiter->priority < owner->priority ||
        realtime_base_priority(owner) == owner->priority)
        return true;
    const struct thread *waiter = owner->first_waiter;
    while (waiter != NULL && waiter->priority < owner->priority)
        waiter = waiter->next_waiter;
    return waiter != NULL;
}

void realtime_set_lock_owner(struct thread *waiter, struct thread *owner)
{
    if (waiter->lock_owner != NULL) {
        *waiter->waiter_link = waiter->next_waiter;
        if (waiter->next_waiter != NULL)
            waiter->next_waiter->waiter_link = waiter->waiter_link;
        if (!keeps_priority(waiter->lock_owner, waiter))
            update_priority(waiter->lock_owner);
    }
    waiter->lock_owner = owner;
    if (owner == NULL)
        return;
    waiter->waiter_link = &owner->first_waiter;
    waiter->next_waiter = owner->first_waiter;
    if (waiter->next_waiter != NULL)
        waiter->next_waiter->waiter_link = &waiter->next_waiter;
    owner->first_waiter = waiter;
    if (waiter->priority > owner->priority)
        update_priority(owner);
}

/* --- Processor time --------------------------------------------------------------------------- */

static uint64_t quantum_left_us(const struct thread *thread)
{
    const uint64_t quantum_us = sysctl_get(SYSCTL_SCHED_RR_TIMESLICE_MS) * 1000;
    return thread->slice_us < quantum_us ? quantum_us - thread->slice_us : 0;
}

uint64_t realtime_slice_ns(const struct task *task)
{
    const struct thread *thread = task->thread;
    if (threads_top_priority() < thread->priority)
        return ABI_NEVER;
    if (task->scheduling.policy == SCHED_RR)
        return quantum_left_us(thread) * 1000;
    return realtime_runs_as_control(thread) ? TURN_FIRST_NS : ABI_NEVER;
}

static void check_rttime(struct task *task)
{
    uint64_t *limits = task->process->rlimits[RLIMIT_RTTIME];
    const uint64_t busy_us = (uint64_t)task->thread->busy_us;
    if (busy_us > limits[1]) {
        signal_send(task->process, NULL, SIGKILL);
    } else if (busy_us > limits[0]) {
        timers_send_for_cpu(SIGXCPU);
        limits[0] += SIGXCPU_INTERVAL_US;
    }
}

void realtime_end_turn(struct task *task, uint64_t took_ns)
{
    struct thread *thread = task->thread;
    if (thread->rt_priority == 0) {
        if (realtime_runs_as_control(thread))
            thread_move_behind_equals(thread);
        return;
    }
    if (task->scheduling.policy == SCHED_RR) {
        thread->slice_us += charge_us(took_ns);
        if (quantum_left_us(thread) == 0) {
            thread->slice_us = 0;
            thread_move_behind_equals(thread);
        }
    }
    thread->busy_us = thread->state == THREAD_PARKED ? 0 : thread->busy_us + charge_us(took_ns);
    if (thread->busy_us > 0)
        check_rttime(task);
}

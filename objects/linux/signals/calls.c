/* System calls that set signal actions and masks, and wait for signals. */
#include <asm-generic/errno.h>

#include "objects/core/abi_calls.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/process/calls.h"
#include "objects/linux/process/task.h"
#include "objects/linux/signals/numbers.h"
#include "objects/linux/time/clock.h"

/* Others are cleared, by which a program can probe for them. */
#define ACTION_FLAGS                                                                   \
    (SA_NOCLDSTOP | SA_NOCLDWAIT | SA_SIGINFO | SA_ONSTACK | SA_RESTART | SA_NODEFER | \
     SA_RESETHAND | SA_EXPOSE_TAGBITS | SA_RESTORER)

int64_t linux_rt_sigaction(int number, uint64_t new, uint64_t old, size_t set_bytes)
{
    struct process *process = process_current();
    struct signal_action wanted;
    if (set_bytes != sizeof wanted.blocked)
        return -EINVAL;
    if (new != 0 && !program_take(&wanted, new, sizeof wanted))
        return -EFAULT;
    if (number < 1 || number >= SIGNALS || (new != 0 && (SIGNAL_BIT(number) & SIGNALS_ALWAYS) != 0))
        return -EINVAL;
    struct signal_action *action = &process->actions[number], before = *action;
    if (new != 0) {
        *action = wanted;
        action->flags &= ACTION_FLAGS;
        action->blocked &= ~SIGNALS_ALWAYS;
        if (signal_is_ignored(process, number))
            signals_forget(process, SIGNAL_BIT(number));
    }
    return old != 0 && !program_give(old, &before, sizeof before) ? -EFAULT : 0;
}

int64_t linux_rt_sigprocmask(int how, uint64_t new, uint64_t old, size_t set_bytes)
{
    uint64_t before = task_current()->blocked, set;
    if (set_bytes != sizeof set)
        return -EINVAL;
    if (new != 0) {
        if (!program_take(&set, new, sizeof set))
            return -EFAULT;
        if (how < SIG_BLOCK || how > SIG_SETMASK)
            return -EINVAL;
        signals_block(how == SIG_BLOCK ? before | set : how == SIG_UNBLOCK ? before & ~set : set);
    }
    return old != 0 && !program_give(old, &before, sizeof before) ? -EFAULT : 0;
}

int64_t linux_rt_sigpending(uint64_t set, size_t set_bytes)
{
    const struct task *task = task_current();
    uint64_t reported = signals_waiting(task) & task->blocked;
    if (set_bytes > sizeof reported)
        return -EINVAL;
    return program_give(set, &reported, set_bytes) ? 0 : -EFAULT;
}

/* The mask holds until the next handler has run; a call that is made again finds it in place. */
int64_t linux_rt_sigsuspend(uint64_t mask, size_t set_bytes)
{
    struct task *task = task_current();
    uint64_t blocked;
    if (set_bytes != sizeof blocked)
        return -EINVAL;
    if (!program_take(&blocked, mask, sizeof blocked))
        return -EFAULT;
    if (!task->restores_sigmask) {
        task->saved_sigmask = task->blocked;
        task->restores_sigmask = true;
        signals_block(blocked);
    }
    return linux_pause();
}

int64_t linux_pause(void)
{
    while (task_wait(task_current(), ABI_NEVER) == 0)
        ;
    return -ERESTARTNOHAND;
}

/* What waits, or comes until the deadline; 0: nothing did. */
static int64_t wait_for(uint64_t wanted, uint64_t deadline_ns, struct signal_info *info)
{
    struct task *task = task_current();
    uint64_t before = task->blocked;
    task->awaited = before & wanted;
    task->blocked &= ~wanted;
    int64_t error = 0;
    while ((signals_waiting(task) & wanted) == 0 && error == 0) {
        if (deadline_ns != ABI_NEVER && abi_clock() >= deadline_ns)
            error = -EAGAIN;
        else
            error = task_wait(task, deadline_ns);
    }
    task->awaited = 0;
    signals_block(before);
    return (signals_waiting(task) & wanted) == 0 ? error : signals_take(task, wanted, info);
}

int64_t linux_rt_sigtimedwait(uint64_t set, uint64_t user_at, uint64_t timeout, size_t set_bytes)
{
    struct linux_time time;
    struct signal_info info;
    uint64_t wanted;
    if (set_bytes != sizeof wanted)
        return -EINVAL;
    if (!program_take(&wanted, set, sizeof wanted) ||
        (timeout != 0 && !program_take(&time, timeout, sizeof time)))
        return -EFAULT;
    if (timeout != 0 && !time_is_valid(&time))
        return -EINVAL;
    uint64_t deadline_ns = timeout == 0 ? ABI_NEVER : deadline_after(&time);
    int64_t number = wait_for(wanted & ~SIGNALS_ALWAYS, deadline_ns, &info);
    return number > 0 && user_at != 0 && !program_give(user_at, &info, sizeof info) ? -EFAULT
                                                                                    : number;
}

/* Which thread handles a signal that was sent to its whole process.
 *
 * As on Linux, the main thread does unless it blocks the signal. Programs rely on that: alarm(2) is
 * to interrupt its system call, also while other threads compute. */
#ifndef OBJECTS_LINUX_PROCESS_SIGNAL_CHOICE_H
#define OBJECTS_LINUX_PROCESS_SIGNAL_CHOICE_H

#include "objects/linux/process/task.h"

/* The pending signals that the task is to handle now. In the world's own Python, each session's
 * thread stands for a main thread. */
static inline uint64_t signals_chosen_for(const struct task *task)
{
    const struct task *first = task->process->first;
    uint64_t shared = task->process->pending.bits;
    if (shared != 0 && !task->process->is_builtin && first != NULL && task != first &&
        first->thread->state == THREAD_RUNNABLE)
        shared &= first->blocked;
    return (task->pending.bits | shared) & ~task->blocked;
}

#endif

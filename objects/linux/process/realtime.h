/* Real-time threads (sched(7)): their priorities, priority inheritance, the quantum of SCHED_RR,
 * and RLIMIT_RTTIME. objects/core/threads.h has the run queue; turns.h preempts and throttles.
 *
 * 1. A thread's base priority is that of its policy, or else CONTROL_PRIORITY for a control task.
 * 2. It runs at the highest of that and the priorities of the waiters for its PI futexes.
 * 3. Waiters and owners form trees: a wait that would close a cycle is refused. */
#ifndef OBJECTS_LINUX_PROCESS_REALTIME_H
#define OBJECTS_LINUX_PROCESS_REALTIME_H

#include <stdbool.h>
#include <stdint.h>

struct task;
struct thread;

/* Sets sched_priority: 1 to RT_PRIORITY_MAX, or 0 for an ordinary policy. */
void realtime_set_priority(struct thread *thread, uint8_t rt_priority);
/* Makes the thread a control task. Its children do not inherit that. */
void realtime_set_control(struct thread *thread);
uint8_t realtime_base_priority(const struct thread *thread);
/* Whether it has the time slice and budget of control tasks: as one, or on behalf of one. */
bool realtime_runs_as_control(const struct thread *thread);
/* In a live update, before threads run: control tasks of earlier releases get their priority. */
void realtime_take_over(void);

/* Whether `owner` is `waiter`, or waits for it through a chain of locks. O(chain). */
bool realtime_would_deadlock(const struct thread *waiter, const struct thread *owner);
/* Records whose lock `waiter` waits for (NULL: nobody's), and restores rule 2. */
void realtime_set_lock_owner(struct thread *waiter, struct thread *owner);

/* For a task with a priority: the time until its equals get the CPU, or ABI_NEVER. */
uint64_t realtime_slice_ns(const struct task *task);
/* Charges its turn to the quantum and to RLIMIT_RTTIME. */
void realtime_end_turn(struct task *task, uint64_t took_ns);

#endif

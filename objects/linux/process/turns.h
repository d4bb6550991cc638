/* Time slices ("turns"), preemption by real-time threads (realtime.h), and their throttling.
 *
 * - A real-time thread preempts lower ones at its deadline, at a timer's expiry, or at the end of
 *   the call that wakes it.
 * - While real-time threads run, they come to owe ordinary threads the share that
 *   sched_rt_runtime_us leaves. All other time pays that off. When a whole period's share is owed,
 *   ordinary threads go first for RT_THROTTLED_NS.
 * - Control tasks also have a tighter budget: an eighth, due as soon as RT_THROTTLED_NS is owed.
 *   It does not delay threads above their priority.
 * - While others compute, epochs are closed right after the real-time threads have run.
 * - A thread that computes makes way for one that wakes (objects/core/threads.h): at its deadline,
 *   but no sooner than after TURN_FIRST_NS. For a frame, the kernel brings the tick forward.
 * - In all other cases a slice is TURN_NS, and needs no kernel call. */
#ifndef OBJECTS_LINUX_PROCESS_TURNS_H
#define OBJECTS_LINUX_PROCESS_TURNS_H

#include <stdbool.h>
#include <stdint.h>

struct thread;

/* Registers the tick handler with the kernel, at first boot and after a live update. */
void turns_init(void);

/* In each round of the scheduler, before it chooses. */
void turns_poll(uint64_t now_ns);

/* Start and end a task's time slice. `slice_ns` may shorten it; ABI_NEVER does not. */
void turns_begin(const struct thread *thread, uint64_t now_ns, uint64_t slice_ns);
void turns_end(const struct thread *thread, uint64_t took_ns);

/* The running task continues. If no other thread can run, it gets no tick before the next deadline
 * or frame, for at most TURN_ALONE_NS. */
void turns_omit_ticks(void);

/* The time used of the current slice (task.c). */
uint64_t task_turn_ns(void);

/* Whether the running thread should make way now. If it should soon, this sets the tick. Cheap. */
bool turns_is_over(void);

#endif

/* Time slices ("turns"), and priority threads, which "come first" (objects/core/threads.h).
 *
 * - A priority thread preempts others at its deadline, or at the end of the call that wakes it.
 * - Others keep an eighth of the time, taken only after priority threads have run for long.
 * - While others compute, epochs are closed right after the priority threads have run.
 * - If no thread has priority, is throttled or waits for a page, a slice is TURN_NS and needs no
 *   kernel call. */
#ifndef OBJECTS_LINUX_PROCESS_TURNS_H
#define OBJECTS_LINUX_PROCESS_TURNS_H

#include <stdbool.h>
#include <stdint.h>

struct thread;

/* Registers the tick handler with the kernel, at first boot and after a live update. */
void turns_init(void);

/* In each round of the scheduler, before it chooses. */
void turns_poll(uint64_t now_ns);

/* Start and end a task's time slice. `is_brief` limits it to TURN_BRIEF_NS. */
void turns_begin(const struct thread *thread, uint64_t now_ns, bool is_brief);
void turns_end(const struct thread *thread, uint64_t entered_ns, uint64_t now_ns);

/* The running task continues. If no other thread can run, it gets no tick before the next deadline
 * or frame, for at most TURN_ALONE_NS. */
void turns_omit_ticks(void);

/* The time used of the current slice (task.c). */
uint64_t task_turn_ns(void);

/* Whether a priority thread should preempt the running one. Cheap. */
bool turns_is_over(void);

#endif

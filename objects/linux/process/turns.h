/* How long a task has the processor, where some come first (objects/core/threads.h).
 *
 * Promises:
 * - One that comes first runs at its deadline, or at the end of the call that wakes it: the turn of
 *   who computes ends then.
 * - Others keep an eighth of the time, and take it only once the first ones have computed for long.
 * - While others compute, epochs are closed right after the first ones have run.
 * - Where none comes first, is throttled or waits for a page, turns are TURN_NS, and need no call
 *   of the kernel. */
#ifndef OBJECTS_LINUX_PROCESS_TURNS_H
#define OBJECTS_LINUX_PROCESS_TURNS_H

#include <stdbool.h>
#include <stdint.h>

struct thread;

/* The kernel learns where ticks lead: at birth, and with new code. */
void turns_init(void);

/* In each round of the scheduler, before it chooses. */
void turns_poll(uint64_t now_ns);

/* The thread of a task begins to run, for TURN_BRIEF_NS if `is_brief`; it has run since
 * `entered_ns`. */
void turns_begin(const struct thread *thread, uint64_t now_ns, bool is_brief);
void turns_end(const struct thread *thread, uint64_t entered_ns, uint64_t now_ns);

/* The running task goes on computing. If no other thread can run, it gets no tick before the next
 * deadline or frame, for at most TURN_ALONE_NS. */
void turns_omit_ticks(void);

/* Since the running task's turn began (task.c). */
uint64_t task_turn_ns(void);

/* Is the running thread to make way for one that comes first? Cheap. */
bool turns_is_over(void);

#endif

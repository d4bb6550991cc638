/* The order in which runnable threads run, and the lists that they are linked in.
 *
 * Only threads.c includes this. threads.h describes the order, and declares what others ask of the
 * run queue. */
#ifndef OBJECTS_CORE_RUN_QUEUE_H
#define OBJECTS_CORE_RUN_QUEUE_H

#include "objects/core/threads.h"

/* A thread is in at most one: a run queue, or a list of parked threads. */
struct queue {
    struct thread *first, *last;
};

/* `previous` NULL: at the front. */
static inline void queue_insert_after(struct queue *queue, struct thread *previous,
                                      struct thread *thread)
{
    struct thread **link = previous != NULL ? &previous->next : &queue->first;
    thread->previous = previous;
    thread->next = *link;
    *(thread->next != NULL ? &thread->next->previous : &queue->last) = thread;
    *link = thread;
}

static inline void queue_append(struct queue *queue, struct thread *thread)
{
    queue_insert_after(queue, queue->last, thread);
}

static inline void queue_remove(struct queue *queue, struct thread *thread)
{
    *(thread->previous != NULL ? &thread->previous->next : &queue->first) = thread->next;
    *(thread->next != NULL ? &thread->next->previous : &queue->last) = thread->previous;
    thread->next = thread->previous = NULL;
}

/* Take out the threads that run a program; they rest from now on. */
void queue_hold_programs(struct queue *queue);
void run_queue_hold_programs(void);

/* Make it runnable. `is_ahead`: of real-time threads with the same priority. */
void run_queue_insert(struct thread *thread, bool is_ahead);
/* Likewise behind its equals, unless it has waited for a lock. */
void run_queue_append(struct thread *thread);
bool run_queue_has(const struct thread *thread);
/* Take out the thread that runs next. NULL: none is runnable. */
struct thread *run_queue_take(void);

/* For thread_set_priority. `priority` differs from the thread's. */
void run_queue_set_priority(struct thread *thread, uint8_t priority);

#endif

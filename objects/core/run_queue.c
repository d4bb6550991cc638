#include "objects/core/run_queue.h"

#include "objects/core/state.h"

static struct queue urgent; /* real-time threads, by falling priority */
static struct queue others; /* ordinary threads, the light ones first */
STATE_VARIABLE(unsigned, realtime_count);
static unsigned others_go_first; /* before real-time threads up to this priority */

static struct queue *run_queue_of(const struct thread *thread)
{
    return thread->priority != 0 ? &urgent : &others;
}

bool run_queue_has(const struct thread *thread)
{
    return thread->state == THREAD_RUNNABLE &&
           (thread->previous != NULL || run_queue_of(thread)->first == thread);
}

/* Searches from both ends: many threads may wake at once, or many compute. */
static struct thread *last_light(void)
{
    struct thread *front = others.first, *back = others.last;
    for (; front != NULL && front->is_light && !back->is_light; back = back->previous)
        front = front->next;
    return front == NULL || back->is_light ? back : front->previous;
}

void run_queue_insert(struct thread *thread, bool is_ahead)
{
    thread->state = THREAD_RUNNABLE;
    if (thread->priority == 0) {
        queue_insert_after(&others, thread->is_light ? last_light() : others.last, thread);
        return;
    }
    struct thread *previous = urgent.last;
    while (previous != NULL && previous->priority < thread->priority + is_ahead)
        previous = previous->previous;
    queue_insert_after(&urgent, previous, thread);
}

/* A waiter that gives up on a lock must get past the owner, which has inherited its priority. */
void run_queue_append(struct thread *thread)
{
    run_queue_insert(thread, thread->lock_owner != NULL);
}

struct thread *run_queue_take(void)
{
    const bool is_urgent =
        urgent.first != NULL && (others.first == NULL || urgent.first->priority > others_go_first);
    struct queue *queue = is_urgent ? &urgent : &others;
    struct thread *thread = queue->first;
    if (thread != NULL)
        queue_remove(queue, thread);
    return thread;
}

void run_queue_set_priority(struct thread *thread, uint8_t priority)
{
    const uint8_t before = thread->priority;
    const bool was_queued = run_queue_has(thread);
    if (was_queued)
        queue_remove(run_queue_of(thread), thread);
    thread->priority = priority;
    if (was_queued)
        run_queue_insert(thread, priority < before);
    STATE(realtime_count) += before == 0;
    STATE(realtime_count) -= priority == 0;
}

void queue_hold_programs(struct queue *queue)
{
    struct thread *first = queue->first;
    *queue = (struct queue){.first = NULL};
    for (struct thread *thread = first, *next; thread != NULL; thread = next) {
        next = thread->next;
        if (thread->running)
            thread->state = THREAD_RESTS;
        else
            queue_append(queue, thread);
    }
}

void run_queue_hold_programs(void)
{
    queue_hold_programs(&urgent);
    queue_hold_programs(&others);
}

void thread_move_behind_equals(struct thread *thread)
{
    if (!run_queue_has(thread))
        return;
    queue_remove(run_queue_of(thread), thread);
    run_queue_insert(thread, false);
}

bool threads_have_realtime(void)
{
    return STATE(realtime_count) != 0;
}

bool threads_have_runnable(void)
{
    return urgent.first != NULL || others.first != NULL;
}

uint8_t threads_top_priority(void)
{
    return urgent.first == NULL ? 0 : urgent.first->priority;
}

void threads_let_others_lead(uint8_t priority)
{
    others_go_first = priority;
}

uint8_t threads_others_lead(void)
{
    return (uint8_t)others_go_first;
}

struct thread *threads_first_waiting(void)
{
    return others.first;
}

bool threads_light_waits(void)
{
    return others.first != NULL && others.first->is_light;
}

void thread_run_next(struct thread *thread)
{
    if (thread->priority != 0 || !run_queue_has(thread) || others.first == thread)
        return;
    queue_remove(&others, thread);
    queue_insert_after(&others, NULL, thread);
}

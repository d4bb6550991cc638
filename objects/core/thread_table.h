/* The slots of all threads, with their stacks and numbers, and the bound of each kind.
 *
 * Only threads.c and a conversion include this. What others ask is declared in threads.h. */
#ifndef OBJECTS_CORE_THREAD_TABLE_H
#define OBJECTS_CORE_THREAD_TABLE_H

#include "objects/core/threads.h"

extern struct thread threads[THREADS_STATIC];
extern unsigned threads_used; /* the slots from this index on have never had a thread */

/* A slot from THREADS_STATIC on. */
struct thread *thread_table_added(unsigned index);

/* Inline, because the scheduler scans all slots for deadlines. */
static inline struct thread *thread_at(unsigned index)
{
    return index < THREADS_STATIC ? &threads[index] : thread_table_added(index);
}

/* Divide the memory into stacks, for threads_init and threads_init_few. Return the bytes used. */
size_t thread_table_init(uint8_t *base, size_t bytes);
size_t thread_table_init_few(uint8_t *base, unsigned programs, bool has_sessions);

/* A free slot with a stack and a new number. NULL: the bound of the kind is reached. */
struct thread *thread_table_take(enum thread_kind kind);
void thread_table_free(struct thread *thread);

#endif

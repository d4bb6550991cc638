/* Priority scheduling of the GIL.
 *
 * CPython lets all waiters race. Here they queue in three ranks:
 *
 *   1  priority threads: the cycles (scans) of control loops
 *   2  I/O-bound threads, which released the GIL to block
 *   3  CPU-bound threads, which were preempted
 *
 * Only the head of the queue asks the holder to drop the GIL: at once, or after 1 ms if it was
 * itself preempted. So a scan that never returns cannot starve others.
 *
 * Guarantees:
 * - Rank 1 waits only for the holder's next step, however busy other processes are: it has the
 *   Linux layer run the holder first (priority inheritance).
 * - Rank 2 overtakes rank 3 at most LOCK_PASSES_MAX times in a row. */
#ifndef OBJECTS_PYTHON_LOCK_H
#define OBJECTS_PYTHON_LOCK_H

#include <Python.h>
#include <stdbool.h>

/* Enable the queue, before any thread starts. Forked children revert to CPython's behaviour. */
void lock_install(void);

/* come_first(): give the calling thread priority for the GIL and the CPU. */
PyObject *lock_come_first(PyObject *module, PyObject *none);
/* Does a priority thread exist? */
bool lock_has_first(void);
/* Would holding the GIL for long delay a priority thread or a waiter? */
bool lock_is_wanted(void);

/* Is the calling thread in the middle of taking or dropping the GIL? Async-signal-safe. */
bool lock_is_changing_hands(void);

/* Called before a thread retakes the GIL that it released voluntarily. */
void lock_note_return(void);
/* Called right after taking the GIL. Never returns if the thread got PYTHON_SIGNAL_STAND. */
void lock_note_taken(void);

#endif

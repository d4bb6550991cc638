/* Who gets the interpreter's lock next.
 *
 * CPython lets all who wait for it race. Here they stand in a queue, in three ranks:
 *
 *   1  threads that come first: scans of a plant
 *   2  those that have waited for something else, and will soon again
 *   3  those from whom it was taken while they computed
 *
 * Only the head of the queue asks the holder to give it up: at once, or after a turn of 1 ms if it
 * was taken from it. So scans that never return leave others their share.
 *
 * Promises:
 * - A thread of rank 1 waits only for the holder's next step, whatever other processes compute: it
 *   lets the personality run the holder first.
 * - Rank 2 passes rank 3 only so often in a row. */
#ifndef OBJECTS_PYTHON_LOCK_H
#define OBJECTS_PYTHON_LOCK_H

#include <Python.h>
#include <stdbool.h>

/* From now on it is so; before, and in forks, as CPython has it. Before there are threads. */
void lock_install(void);

/* come_first(): the calling thread does from now on, for the lock and for the processor. */
PyObject *lock_come_first(PyObject *module, PyObject *none);
/* Does one live that does? */
bool lock_has_first(void);
/* Would it hold somebody up to keep the lock for long: such a one, or one that waits? */
bool lock_is_wanted(void);

/* Is the calling thread in the midst of taking or giving the lock? Also in a signal handler. */
bool lock_is_changing_hands(void);

/* The calling thread had given the lock away by itself, and is about to ask for it. */
void lock_note_return(void);
/* It has just got the lock. Never returns if PYTHON_SIGNAL_STAND has come for it. */
void lock_note_taken(void);

#endif

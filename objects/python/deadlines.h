/* Calls that end: past its time a call raises at every step until it is through, whatever it catches,
 * and out of any wait (interrupts.h).
 *
 * Time in which the world stood does not count: a call whose time is over when the world has gone on
 * on a node meanwhile gets all of it anew. A call without a time has no timer. */
#ifndef OBJECTS_PYTHON_DEADLINES_H
#define OBJECTS_PYTHON_DEADLINES_H

#include <Python.h>

/* call_within(function, argument, ms, due_ms): function(argument), which may take so long (None: any
 * time). Returns and raises what it does; TimeoutError, with the place where it stood, when it was ended.
 * It begins no sooner than the monotonic clock shows `due_ms`; until then the thread keeps the lock
 * and the processor. */
PyObject *deadlines_call(PyObject *module, PyObject *arguments);

/* was_early() -> bool: did this thread's last call with a due time wait for it? */
PyObject *deadlines_was_early(PyObject *module, PyObject *none);

/* hurry(thread, ms): what runs so in the thread of this number (the fact THREAD) has so long left, if
 * it had more. */
PyObject *deadlines_bring_forward(PyObject *module, PyObject *arguments);

/* The calling thread has crashed: a call that it was making never returns. With the GIL. */
void deadlines_abandon(void);

#endif

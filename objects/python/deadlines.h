/* Python calls with a timeout. Past its deadline, a call is woken from any wait and raises at every
 * step until it has unwound, whatever it catches (interrupts.h).
 *
 * Pauses of the world do not count: if the world was resumed before a timeout expires, as in a
 * failover, the timeout restarts. A call without a timeout uses no timer. */
#ifndef OBJECTS_PYTHON_DEADLINES_H
#define OBJECTS_PYTHON_DEADLINES_H

#include <Python.h>

/* call_within(function, argument, ms, due_ms): call function(argument) with a timeout of `ms`
 * (None: unlimited). Passes on its result or exception, or raises TimeoutError with its traceback.
 * First busy-waits, holding the GIL, until the monotonic clock reaches `due_ms`. */
PyObject *deadlines_call(PyObject *module, PyObject *arguments);

/* was_early() -> bool: did this thread's last call with a due time wait for it? */
PyObject *deadlines_was_early(PyObject *module, PyObject *none);

/* hurry(thread, ms): leave that thread's call_within at most `ms`. `thread` is its FACT_THREAD. */
PyObject *deadlines_bring_forward(PyObject *module, PyObject *arguments);

/* Cancel the timed call of the calling thread, which has crashed. Needs the GIL. */
void deadlines_abandon(void);

#endif

/* Incremental garbage collection of the old generation, to avoid the pause of a full collection.
 *
 * CPython's collector is correct on any subset of objects. So for each object promoted, two of the
 * oldest are examined again, in *slices*: a few from the head of their list, plus what they
 * reference. That finds cycles that fit in a slice. Others need a full (*whole*) collection, run
 *
 *   - when three quarters of the memory that was free after the last one is used;
 *   - after an allocation fails;
 *   - when a session's program has ended and the old generation has grown by a quarter, unless a
 *     thread waits for the GIL or has priority for it, as a control loop does (lock.h), or unless
 *     objects are served and the heap is large. Low memory then causes one, too.
 *
 * No work is done without allocation. See limits.h. */
#ifndef OBJECTS_PYTHON_GARBAGE_H
#define OBJECTS_PYTHON_GARBAGE_H

#include <Python.h>
#include <stdbool.h>

/* watch_garbage(): enable this collector, once. */
PyObject *garbage_watch(PyObject *module, PyObject *none);

/* spare_callers(): objects are served from now on. */
PyObject *garbage_spare_callers(PyObject *module, PyObject *none);

/* collect_from(objects) -> bool: collect these, such as an ended session with its namespace first.
 * The list is emptied. If a full collection would delay callers, collects one bounded slice: what
 * they reference, and the newest old objects. If it would delay only a control loop, the rest of
 * the heap follows in slices. False: a full collection is still needed. */
PyObject *garbage_collect_from(PyObject *module, PyObject *objects);

/* tidy(): run a full collection if worthwhile. Called when a program has ended. */
PyObject *garbage_tidy(PyObject *module, PyObject *none);

/* Is the calling thread inside a collection? Async-signal-safe. */
bool garbage_is_collecting_here(void);
/* Start no further collection until CRASH_CALM_OBJECTS objects are allocated, so that a stack
 * overflow inside the current one recurs outside it (crashes.h). Async-signal-safe. */
void garbage_postpone(void);

#endif

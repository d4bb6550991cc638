/* Garbage among old objects, without the stop for which CPython looks at all of them at once.
 *
 * CPython's collector is right about any set of objects that it is given. So for each object that
 * grows old, two of the oldest are given to it again, in *slices*: a few from the head of their list,
 * with what they lead to. That finds cycles which fit into a slice. The others take a *whole*
 * collection, which is made
 *
 *   - when three quarters of the memory are gone that was free after the last one, and so on;
 *   - after memory was refused;
 *   - when a program has ended and much has changed, unless that would hold up a plant, or a
 *     session that computes.
 *
 * Nothing is done while nothing is allocated. Bounds: limits.h. */
#ifndef OBJECTS_PYTHON_GARBAGE_H
#define OBJECTS_PYTHON_GARBAGE_H

#include <Python.h>
#include <stdbool.h>

/* watch_garbage(): from now on it is so. Once. */
PyObject *garbage_watch(PyObject *module, PyObject *none);

/* collect_from(objects) -> bool: a session has ended. The list has its names first, then what else was
 * its own, and is emptied. Where a whole collection would hold up a plant, what these lead to is
 * collected, and then all else in slices. False: a whole one is still to be made. */
PyObject *garbage_collect_from(PyObject *module, PyObject *objects);

/* tidy(): a program has ended, and its session waits. */
PyObject *garbage_tidy(PyObject *module, PyObject *none);

/* Has the calling thread begun a collection that is not over? Also in a signal handler. */
bool garbage_is_collecting_here(void);
/* After that one, none begins for CRASH_CALM_OBJECTS allocations. Also in a signal handler. */
void garbage_postpone(void);

#endif

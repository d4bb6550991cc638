/* Walks over many objects for deployments (applications/heap.py, snapshot.py).
 *
 * Python changes the reference count of each object that it looks at, and every changed page is
 * replicated. These functions write only to the objects to which they keep a new reference. They
 * use CPython's public API. Each can raise MemoryError. */
#ifndef OBJECTS_PYTHON_WALKS_H
#define OBJECTS_PYTHON_WALKS_H

#include <Python.h>

/* sift(found, classes, into): move the objects whose class is exactly one of `classes` from the
 * list `found` to the list `into`. None takes their places. */
PyObject *walks_sift(PyObject *module, PyObject *arguments);

/* list_types(objects, into): append the class of each. */
PyObject *walks_list_types(PyObject *module, PyObject *arguments);

/* reaches(roots, targets) -> bool: whether the list `roots` leads to all of the list `targets`.
 * It searches breadth first and holds the GIL, until it has found them or has read all. */
PyObject *walks_reaches(PyObject *module, PyObject *arguments);

/* record(objects, shapes, values, seen, fields_of) -> list: append the state of each object to
 * `values`, and one item to `shapes` that describes it:
 *
 *   a number   of items in a list, tuple or set, or of keys and values in a dict
 *   a tuple    the names of an instance's attributes
 *   a list     an instance's slots
 *   None       nothing: it is a scalar, is in `seen`, or is among those that are returned
 *
 * `seen` is a dict that begins empty. `fields_of(cls)` gives () if the instances have only
 * attributes, a list if they have only these slots, and else None: those are returned. */
PyObject *walks_record(PyObject *module, PyObject *arguments);

#endif

/* The values of a common call: its JSON, its arguments by a plan (rpc/plans.py), and its result.
 *
 * Each function does only what is plainly right, and leaves the rest to rpc/. All need the GIL. They
 * take borrowed references, and return new ones. */
#ifndef OBJECTS_PYTHON_ENTRANCE_VALUES_H
#define OBJECTS_PYTHON_ENTRANCE_VALUES_H

#include <Python.h>
#include <stdbool.h>

/* Parse the bytes `line` with `scan`, a scanner of `json`. None: it is large, deep or invalid. */
PyObject *values_parse(PyObject *scan, PyObject *line);

/* Whether it may have a tagged value, such as {"$date": ...}. */
bool values_may_have_tags(PyObject *line);

/* Whether a plan's steps, by position or by name, cover the list or dict `params`. */
bool values_are_planned(PyObject *positional, PyObject *named, PyObject *params);

/* Replace each of these `params` by what its step builds. False: an exception is set. */
bool values_build(PyObject *positional, PyObject *named, PyObject *params);

/* What codec.Encoder would make of `value`. `fields` is None, or maps the classes of records to the
 * names of their fields. `encode(value)` makes what is not plain. NULL, with no exception:
 * the value is large or deep, or `encode` has raised. */
PyObject *values_flatten(PyObject *value, PyObject *fields, PyObject *encode);

#endif

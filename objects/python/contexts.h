/* Contexts: per-session values of CPython's globals, such as `sys.modules`, `sys.path` and
 * `sys.stdout`.
 *
 * Each such global is a *slot*: a dictionary and a key. A context has a value for each slot.
 * Whenever a thread takes the GIL, its context's values are swapped in. The default context holds
 * the values from when the slots were defined.
 *
 * All calls need the GIL. A switch allocates nothing and runs no Python code. */
#ifndef OBJECTS_PYTHON_CONTEXTS_H
#define OBJECTS_PYTHON_CONTEXTS_H

#include <Python.h>

/* slots(pairs) -> list: define the slots, once; the first is `sys.modules`. Returns the default
 * context. A context is a list of values in slot order, private to this module once entered. */
PyObject *contexts_name_slots(PyObject *module, PyObject *pairs);

/* enter(context) -> previous context: switch the calling thread, which keeps a reference. */
PyObject *contexts_enter(PyObject *module, PyObject *context);

/* import_in_program(__import__) -> its replacement. If the importing module's `__program__` has
 * other `modules` than the calling thread, the import runs in that program's `context`. */
PyObject *contexts_wrap_import(PyObject *module, PyObject *plain);

/* Swap in the calling thread's context. Called right after it takes the GIL. */
void contexts_load(void);

#endif

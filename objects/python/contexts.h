/* Contexts: what each session has for itself of names that CPython has only once, as `sys.modules`,
 * `sys.path` and `sys.stdout`.
 *
 * Such a name is a *slot*: a dictionary and a key. A context has a value for each. Each thread has a
 * context, and whenever it gets the interpreter's lock the slots hold that one's values. A thread
 * that never chose has the first one, which holds what was there when the slots were named.
 *
 * All calls need the lock. An exchange allocates nothing and runs no code. */
#ifndef OBJECTS_PYTHON_CONTEXTS_H
#define OBJECTS_PYTHON_CONTEXTS_H

#include <Python.h>

/* slots(pairs) -> list: name the slots, once; the first one is `sys.modules`. Returns the first
 * context. A context is a list of values in their order, which only this module looks into after it
 * was entered. */
PyObject *contexts_name_slots(PyObject *module, PyObject *pairs);

/* enter(context) -> the one before: the calling thread has it from now on, and keeps it alive. */
PyObject *contexts_enter(PyObject *module, PyObject *context);

/* The calling thread has just got the lock. */
void contexts_load(void);

#endif

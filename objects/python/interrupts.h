/* Ctrl-C for any thread, out of any wait; and signals that a session has for itself.
 *
 * CPython looks for signals in its main thread only, so here each thread is the main one while it has
 * the lock (main.c). A signal of the personality marks the thread that it is sent to. That thread
 * calls the function of `install` at its next step, but only while it is *exposed*: while it runs a
 * user's code, and not what reads, compiles and tells for it.
 *
 * Promises:
 * - A mark that comes just before a wait ends that wait, too: it is signalled again until it is seen.
 * - C code that goes through a `range`, as `sum` does, looks for marks and gives the lock away.
 * - A thread that is to end raises at every step until it is not exposed any more. */
#ifndef OBJECTS_PYTHON_INTERRUPTS_H
#define OBJECTS_PYTHON_INTERRUPTS_H

#include <Python.h>

/* install(handle): handle(number, frame) is called for each signal of a session, SIGINT for Ctrl-C.
 * From now on no signal of others ends the process, but SIGKILL. Once, in the first thread. */
PyObject *interrupts_install(PyObject *module, PyObject *handle);

/* exposed(function, *arguments): call it so; `sheltered`: call it not so. Marks wait meanwhile. */
PyObject *interrupts_call_exposed(PyObject *module, PyObject *const *arguments, Py_ssize_t count);
PyObject *interrupts_call_sheltered(PyObject *module, PyObject *const *arguments, Py_ssize_t count);

/* forget_interrupts(): marks of the calling thread were meant for what has ended. */
PyObject *interrupts_forget(PyObject *module, PyObject *none);

/* send(thread, number): a signal of its session for the thread with this native id. */
PyObject *interrupts_send(PyObject *module, PyObject *arguments);

/* The calling thread has just got the lock. */
void interrupts_look(void);

/* The calling thread has crashed, and runs our own code from now on. */
void interrupts_shelter(void);

#endif

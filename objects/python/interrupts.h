/* Per-session signals, and Ctrl-C for any thread, even a blocked one.
 *
 * CPython handles signals only in its main thread, so whichever thread holds the GIL is made the
 * main one (main.c). A signal from the Linux layer becomes pending (a *mark*) in its target thread.
 * That thread calls the handler of `install` at its next step, but only while *exposed*: while it
 * runs user code, rather than ours that reads, compiles and reports.
 *
 * Guarantees:
 * - A signal just before a blocking call still interrupts it: it is resent until it is handled.
 * - C code that iterates over a `range`, such as `sum`, checks for signals and yields the GIL.
 * - A thread being terminated raises at every step until it is no longer exposed. */
#ifndef OBJECTS_PYTHON_INTERRUPTS_H
#define OBJECTS_PYTHON_INTERRUPTS_H

#include <Python.h>

/* install(handle): call handle(number, frame) for each signal of a session, SIGINT for Ctrl-C.
 * Other processes' SIGTERM, SIGHUP and the like are then ignored. Call once, in the first
 * thread. */
PyObject *interrupts_install(PyObject *module, PyObject *handle);

/* exposed(function, *arguments): call it with signals enabled. `sheltered` leaves them pending. */
PyObject *interrupts_call_exposed(PyObject *module, PyObject *const *arguments, Py_ssize_t count);
PyObject *interrupts_call_sheltered(PyObject *module, PyObject *const *arguments, Py_ssize_t count);

/* As `forget_interrupts` and then `exposed`, for a function in C. A thread that runs nothing but
 * methods thus makes no system call for each. */
PyObject *interrupts_run_method(PyObject *(*function)(void *), void *argument);

/* forget_interrupts(): discard the calling thread's pending signals, whose target has ended. */
PyObject *interrupts_forget(PyObject *module, PyObject *none);

/* send(thread, number): send a session signal to the thread with this native ID. */
PyObject *interrupts_send(PyObject *module, PyObject *arguments);

/* Check for pending signals. Called right after the thread takes the GIL. */
void interrupts_look(void);

/* Defer signals in the calling thread, which has crashed and now runs our own code. */
void interrupts_shelter(void);

#endif

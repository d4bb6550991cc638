/* A fatal signal costs only the thread that caused it; sessions/crashes.py then ends its program.
 *
 * The thread leaves its C stack, takes the GIL, and calls Python to report and to clean up. What
 * the abandoned C code owned stays allocated.
 *
 * The signal ends the whole process, as by default, if the interpreter cannot be trusted to
 * continue: it came from another process, or in the first thread, or during a garbage collection;
 * the lock of malloc is held; or the recovery itself fails. The Linux layer then takes a restore
 * point before it frees the process (objects/world/python/loss.h).
 *
 * A thread that overflows its stack in libc, in a collection, or while it takes or drops the GIL
 * gets some more stack, so that it overflows again where recovery is safe. */
#ifndef OBJECTS_PYTHON_CRASHES_H
#define OBJECTS_PYTHON_CRASHES_H

#include <Python.h>

/* contain_crashes(recover): install the signal handlers, before any thread starts. recover(signal,
 * frames) gets the innermost frames as (code, line), the innermost first. The thread ends when it
 * returns. */
PyObject *crashes_contain(PyObject *module, PyObject *recover);
/* release_frames(): drops the variables of the frames that the calling thread has abandoned. */
PyObject *crashes_release_frames(PyObject *module, PyObject *none);
/* forget_crashes(): reset the calling thread's count of consecutive crashes. */
PyObject *crashes_forget(PyObject *module, PyObject *none);

#endif

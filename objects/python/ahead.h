/* An interpreter that starts ahead of its world: many clusters begin from one image in which it waits
 * (cluster-sim/command/rootfs/boot/ready.h). In each it draws anew all that it has drawn at its
 * start: the seed of hashes, and the C library's guards of stacks and pointers. */
#ifndef OBJECTS_PYTHON_AHEAD_H
#define OBJECTS_PYTHON_AHEAD_H

#include <Python.h>

/* Before CPython begins: asks whether this is such a start. */
void ahead_begin(void);

/* await_world() -> bool: False at once if it is none. RuntimeError: what has been imported cannot have
 * another seed; this process must end, and the first line starts another one. */
PyObject *ahead_await_world(PyObject *module, PyObject *none);

#endif

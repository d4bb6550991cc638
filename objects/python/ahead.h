/* Pre-started interpreter: many clusters are created from one image in which it already waits
 * (cluster-sim/command/rootfs/boot/ready.h). In each cluster it regenerates its secrets: the hash
 * seed, and glibc's stack canary and pointer guard. */
#ifndef OBJECTS_PYTHON_AHEAD_H
#define OBJECTS_PYTHON_AHEAD_H

#include <Python.h>

/* Detect whether this is a pre-start. Call before initialising CPython. */
void ahead_begin(void);

/* await_world() -> bool: wait for the cluster, then reseed. Returns False at once if not
 * pre-started. RuntimeError: an imported object cannot be rehashed; this process must exit, and the
 * first line of Python to run starts another. */
PyObject *ahead_await_world(PyObject *module, PyObject *none);

#endif

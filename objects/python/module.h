/* The extension module `_world`: Linux layer requests, contexts and interrupts for our modules.
 *
 *   ask(request, number=0, buffer=b"", bytes=len(buffer))   returns the result, or raises OSError
 *   wait(...)                                  like ask, but releases the GIL to block
 *   write_output, write_errors, show (bytes)   write everything, blocking if necessary
 *   gathering(print)                           a `print` that writes each line in one piece
 *   number_of(path)                            a directory's inode number; 0: not a directory
 *
 * Its constants are the requests, the values to query (FACT_...) and the job kinds (JOB_...). */
#ifndef OBJECTS_PYTHON_MODULE_H
#define OBJECTS_PYTHON_MODULE_H

#include <Python.h>

PyObject *module_make(void);

/* Flush the `print` buffer of the calling thread, which has crashed. */
void module_abandon_print(void);

/* follow_limit(): let C code of this thread recurse as deep as `sys.setrecursionlimit` allows. */
PyObject *version_follow_limit(PyObject *module, PyObject *none);

#endif

/* The module `_world`: the personality's requests, contexts and interrupts, for our modules.
 *
 *   ask(request, number=0, buffer=b"", bytes=len(buffer))    returns the answer, or raises OSError
 *   wait(...)                    the same for those that wait: other threads run meanwhile
 *   write_output, write_errors, show (bytes)                  all of them, however long that takes
 *   gathering(print)             a `print` that writes each line in one piece
 *   number_of(path)              of a folder's node; 0: it is none
 *
 * Its constants are the requests, the facts (FACT_...) and the kinds of jobs (JOB_...). */
#ifndef OBJECTS_PYTHON_MODULE_H
#define OBJECTS_PYTHON_MODULE_H

#include <Python.h>

PyObject *module_make(void);

/* The calling thread has crashed, perhaps in `print`: writes what that has gathered. */
void module_abandon_print(void);

#endif

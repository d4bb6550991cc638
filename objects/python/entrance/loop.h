/* The entrance's threads. They take the place of Server.run in rpc/server.py (README.md). */
#ifndef OBJECTS_PYTHON_ENTRANCE_LOOP_H
#define OBJECTS_PYTHON_ENTRANCE_LOOP_H

#include <Python.h>

/* serve_calls(hooks): the body of each such thread. `hooks` is entrance.py's, and the same for all.
 * It returns when the thread is no longer needed. */
PyObject *entrance_serve(PyObject *module, PyObject *hooks);

/* appear_as(user): servers see this user ID on the calling thread's next connections; 0 ends that.
 * It keeps root's access to files. */
PyObject *entrance_appear_as(PyObject *module, PyObject *user);

#endif

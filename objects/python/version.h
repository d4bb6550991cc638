/* All that differs between the insides of CPython 3.11 and 3.13. The other C files are the same for
 * both; root/version.py does this for the modules. Only the caller of a function that needs no
 * GIL, as stated, may lack it. */
#ifndef OBJECTS_PYTHON_VERSION_H
#define OBJECTS_PYTHON_VERSION_H

#define Py_BUILD_CORE
#include <Python.h>

#include <internal/pycore_dict.h>
#include <internal/pycore_frame.h>
#include <internal/pycore_interp.h>
#include <internal/pycore_runtime.h>
#include <stdbool.h>

#if PY_MINOR_VERSION == 11
#define VERSION_GIL (&_PyRuntime.ceval.gil)
#define VERSION_MODULES (PyInterpreterState_Main()->modules)
#else
#include <internal/pycore_ceval.h>
#include <internal/pycore_pyhash.h>
#include <internal/pycore_setobject.h>
#define VERSION_GIL (&_PyRuntime._main_interpreter._gil)
#define VERSION_MODULES (PyInterpreterState_Main()->imports.modules)
#endif

/* Call `taken` whenever a thread has got the GIL, and `leaving` before it gives it up. */
void version_watch_gil(void (*taken)(PyThreadState *), void (*leaving)(void));

/* The thread that has the GIL, or NULL. Needs no GIL, and is async-signal-safe. */
PyThreadState *version_holder(void);
/* Ask it to drop the GIL. The caller is that thread, or has the GIL's mutex. */
void version_ask_holder(PyThreadState *holder);
/* Was the calling thread asked so? It has the GIL, or is dropping it. */
bool version_is_asked(void);

/* Make the calling thread attend to pending signals and calls at its next step, as if it were the
 * main one. Needs no GIL, and is async-signal-safe. */
void version_heed_pending(void);

/* Let C code of the calling thread, which is new, recurse as deep as this stack allows. Needs no
 * GIL. */
void version_note_stack(size_t bytes);
/* Release the import lock, however often the calling thread has taken it. */
void version_release_imports(void);

/* Reset the thread as if it ran nothing. Returns its frames, innermost first; none of them is on
 * the C stack. */
_PyInterpreterFrame *version_take_frames(PyThreadState *thread);
PyCodeObject *version_code_of(_PyInterpreterFrame *frame);
void version_clear_frame(_PyInterpreterFrame *frame);

/* Reorder CPython's own tables, after the hashes of all texts have changed. */
void version_rehash(void);

#endif

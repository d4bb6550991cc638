/* Keeps the source of code, so that a move can compile it again (applications/codes.py).
 *
 * A code object and those nested in it each hold a reference to their text, a str or bytes, so it
 * is freed with the last of them. The linker redirects the calls of `compile`, `exec` and `eval`
 * here. The text of a file below /usr is not kept: it can be read again. */
#ifndef OBJECTS_PYTHON_SOURCES_H
#define OBJECTS_PYTHON_SOURCES_H

#include <Python.h>

/* keep_source(code, text) -> code: for code that was not compiled from a string. */
PyObject *sources_keep(PyObject *module, PyObject *arguments);

/* source_of(code) -> its text, or None. */
PyObject *sources_get(PyObject *module, PyObject *code);

#endif

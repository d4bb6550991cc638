#include "objects/python/sources.h"

#include <stdbool.h>
#include <string.h>

/* Only the older names of the functions for `co_extra` exist in both versions. */
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"

#define LIBRARIES "/usr/"

PyObject *__real_Py_CompileStringObject(const char *text, PyObject *file, int start,
                                        PyCompilerFlags *flags, int optimize);
PyObject *__wrap_Py_CompileStringObject(const char *text, PyObject *file, int start,
                                        PyCompilerFlags *flags, int optimize);
PyObject *__wrap_PyRun_StringFlags(const char *text, int start, PyObject *globals, PyObject *locals,
                                   PyCompilerFlags *flags);

static void release(void *text)
{
    Py_XDECREF(text);
}

static Py_ssize_t extra_index(void)
{
    static Py_ssize_t index = -1;
    return index = index < 0 ? _PyEval_RequestCodeExtraIndex(release) : index;
}

/* Recurses as deep as the compiler has nested the code. */
static bool keep(PyObject *code, PyObject *text)
{
    if (!PyCode_Check(code))
        return true;
    if (_PyCode_SetExtra(code, extra_index(), text) != 0) {
        PyErr_NoMemory();
        return false;
    }
    Py_INCREF(text);
    PyObject *constants = ((PyCodeObject *)code)->co_consts;
    for (Py_ssize_t at = 0; at < PyTuple_GET_SIZE(constants); at++) {
        if (!keep(PyTuple_GET_ITEM(constants, at), text))
            return false;
    }
    return true;
}

PyObject *sources_keep(PyObject *module, PyObject *arguments)
{
    PyObject *code, *text;
    (void)module;
    return PyArg_ParseTuple(arguments, "OO", &code, &text) && keep(code, text) ? Py_NewRef(code)
                                                                               : NULL;
}

PyObject *sources_get(PyObject *module, PyObject *code)
{
    void *text = NULL;
    (void)module;
    if (_PyCode_GetExtra(code, extra_index(), &text) != 0)
        return NULL;
    return Py_NewRef(text != NULL ? text : Py_None);
}

static bool is_of_library(PyObject *file)
{
    return PyUnicode_IS_ASCII(file) &&
           strncmp(PyUnicode_DATA(file), LIBRARIES, strlen(LIBRARIES)) == 0;
}

PyObject *__wrap_Py_CompileStringObject(const char *text, PyObject *file, int start,
                                        PyCompilerFlags *flags, int optimize)
{
    const bool is_str = flags != NULL && (flags->cf_flags & PyCF_IGNORE_COOKIE) != 0;
    PyObject *code = __real_Py_CompileStringObject(text, file, start, flags, optimize);
    if (code == NULL && PyErr_Occurred() == NULL)
        return PyErr_NoMemory(); /* some failed allocations of the parser set no exception */
    if (code == NULL || !PyCode_Check(code) || is_of_library(file))
        return code;
    PyObject *kept = is_str ? PyUnicode_FromString(text) : PyBytes_FromString(text);
    if (kept == NULL || !keep(code, kept))
        Py_CLEAR(code);
    Py_XDECREF(kept);
    return code;
}

/* `exec` and `eval` have put `__builtins__` into `globals`. */
PyObject *__wrap_PyRun_StringFlags(const char *text, int start, PyObject *globals, PyObject *locals,
                                   PyCompilerFlags *flags)
{
    PyObject *file = PyUnicode_InternFromString("<string>");
    PyObject *code = file ? __wrap_Py_CompileStringObject(text, file, start, flags, -1) : NULL;
    const bool may_run = code != NULL && PySys_Audit("exec", "O", code) == 0;
    PyObject *result = may_run ? PyEval_EvalCode(code, globals, locals) : NULL;
    Py_XDECREF(code);
    Py_XDECREF(file);
    return result;
}

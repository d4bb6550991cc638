#include "objects/python/version.h"

#include "objects/python/contexts.h"

static PyObject *slots, *first;
static PyObject *loaded;       /* its values stand in the slots, and not in it */
static __thread PyObject *own; /* NULL: the first */

/* A slot that a program has deleted holds None afterwards. */
static void exchange(PyObject *leaving, PyObject *coming)
{
    for (Py_ssize_t i = 0; i < PyTuple_GET_SIZE(slots); i++) {
        PyObject *slot = PyTuple_GET_ITEM(slots, i);
        PyObject *names = PyTuple_GET_ITEM(slot, 0), *key = PyTuple_GET_ITEM(slot, 1);
        PyObject *before = PyDict_GetItem(names, key), *value = PyList_GET_ITEM(coming, i);
        PyObject *none = PyList_GET_ITEM(leaving, i);
        PyList_SET_ITEM(leaving, i, Py_NewRef(before == NULL ? Py_None : before));
        PyList_SET_ITEM(coming, i, none);
        if (i == 0 && PyDict_Check(value))
            Py_SETREF(VERSION_MODULES, Py_NewRef(value));
        if (PyDict_SetItem(names, key, value) == 0)
            Py_DECREF(value);
    }
}

void contexts_load(void)
{
    PyObject *wanted = own == NULL ? first : own, *type, *value, *traceback;
    if (wanted == loaded)
        return;
    PyErr_Fetch(&type, &value, &traceback);
    exchange(loaded, wanted);
    PyErr_Restore(type, value, traceback);
    loaded = wanted;
}

static int is_slot(PyObject *slot)
{
    return PyTuple_Check(slot) && PyTuple_GET_SIZE(slot) == 2 &&
           PyDict_Check(PyTuple_GET_ITEM(slot, 0)) &&
           PyUnicode_CheckExact(PyTuple_GET_ITEM(slot, 1));
}

PyObject *contexts_name_slots(PyObject *module, PyObject *pairs)
{
    (void)module;
    int is_good = slots == NULL && PyTuple_Check(pairs);
    for (Py_ssize_t i = 0; is_good && i < PyTuple_GET_SIZE(pairs); i++)
        is_good = is_slot(PyTuple_GET_ITEM(pairs, i));
    if (!is_good)
        return PyErr_Format(PyExc_ValueError, "slots are named once, by pairs of names and a key");
    first = loaded = PyList_New(PyTuple_GET_SIZE(pairs));
    if (first == NULL)
        return NULL;
    for (Py_ssize_t i = 0; i < PyList_GET_SIZE(first); i++)
        PyList_SET_ITEM(first, i, Py_NewRef(Py_None));
    slots = Py_NewRef(pairs);
    return Py_NewRef(first);
}

PyObject *contexts_enter(PyObject *module, PyObject *context)
{
    (void)module;
    if (slots == NULL || !PyList_CheckExact(context) ||
        PyList_GET_SIZE(context) != PyTuple_GET_SIZE(slots))
        return PyErr_Format(PyExc_TypeError, "a context is a list with a value for each slot");
    PyObject *before = own == NULL ? Py_NewRef(first) : own;
    own = context == first ? NULL : Py_NewRef(context);
    contexts_load();
    return before;
}

static PyObject *plain_import;

/* A new reference to the context in which the import must run, or None. C code passes a list as
 * `fromlist`, and then looks the module up in its thread's `sys.modules`. */
static PyObject *context_of_import(PyObject *const *arguments, Py_ssize_t count)
{
    if (count < 4 || !PyDict_Check(arguments[1]) || PyList_Check(arguments[3]))
        Py_RETURN_NONE;
    PyObject *program = PyDict_GetItemString(arguments[1], "__program__");
    if (program == NULL || program == Py_None)
        Py_RETURN_NONE;
    PyObject *modules = PyObject_GetAttrString(program, "modules");
    if (modules == NULL)
        return NULL;
    const int is_own = modules == PyImport_GetModuleDict();
    Py_DECREF(modules);
    return is_own ? Py_NewRef(Py_None) : PyObject_GetAttrString(program, "context");
}

static PyObject *import(PyObject *module, PyObject *const *arguments, Py_ssize_t count,
                        PyObject *keywords)
{
    PyObject *context = context_of_import(arguments, count);
    if (context == NULL)
        return NULL;
    PyObject *before = context == Py_None ? Py_NewRef(Py_None) : contexts_enter(module, context);
    Py_DECREF(context);
    if (before == NULL)
        return NULL;
    PyObject *result = PyObject_Vectorcall(plain_import, arguments, (size_t)count, keywords);
    if (before != Py_None)
        Py_XDECREF(contexts_enter(module, before));
    Py_DECREF(before);
    return result;
}

PyObject *contexts_wrap_import(PyObject *module, PyObject *plain)
{
    static PyMethodDef definition = {"__import__", _PyCFunction_CAST(import),
                                     METH_FASTCALL | METH_KEYWORDS, NULL};
    (void)module;
    if (!PyCFunction_Check(plain))
        return PyErr_Format(PyExc_TypeError, "it replaces the built-in __import__");
    PyCFunctionObject *theirs = (PyCFunctionObject *)Py_NewRef(plain);
    plain_import = plain;
    definition.ml_doc = theirs->m_ml->ml_doc;
    return PyCFunction_NewEx(&definition, theirs->m_self, theirs->m_module);
}

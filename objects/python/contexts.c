#define Py_BUILD_CORE
#include "objects/python/contexts.h"

#include <internal/pycore_interp.h>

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
            Py_SETREF(PyInterpreterState_Main()->modules, Py_NewRef(value));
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

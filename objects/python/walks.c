#include "objects/python/walks.h"

#include <stdbool.h>

#include "objects/python/limits.h"

#define OBJECT_BYTES_MIN sizeof(PyObject)
#define BLOCK_BITS (WALK_BLOCK_BYTES / OBJECT_BYTES_MIN)

/* A set of addresses: a dict with a bytearray for each block. It starts no collection. */
struct bitmap {
    PyObject *blocks;
    size_t number; /* of the block that was used last */
    char *bits;
};

/* Returns whether the object was in it, or -1. */
static int look_up(struct bitmap *bitmap, const void *object, bool adds)
{
    static const char zeros[BLOCK_BITS / CHAR_BIT];
    size_t place = (uintptr_t)object / OBJECT_BYTES_MIN, number = place / BLOCK_BITS;
    if (bitmap->bits == NULL || bitmap->number != number) {
        PyObject *key = PyLong_FromSize_t(number);
        PyObject *block = key == NULL ? NULL : Py_XNewRef(PyDict_GetItem(bitmap->blocks, key));
        if (key != NULL && block == NULL)
            block = PyByteArray_FromStringAndSize(zeros, sizeof zeros);
        bool is_stored = block != NULL && PyDict_SetItem(bitmap->blocks, key, block) == 0;
        bitmap->bits = is_stored ? PyByteArray_AS_STRING(block) : NULL;
        bitmap->number = number;
        Py_XDECREF(key);
        Py_XDECREF(block);
        if (!is_stored)
            return -1;
    }
    char *byte = &bitmap->bits[place % BLOCK_BITS / CHAR_BIT];
    int bit = 1 << place % CHAR_BIT, was_there = (*byte & bit) != 0;
    if (adds)
        *byte = (char)(*byte | bit);
    return was_there;
}

/* --- Searches --------------------------------------------------------------------------------- */

PyObject *walks_sift(PyObject *module, PyObject *arguments)
{
    PyObject *found, *classes, *into;
    (void)module;
    if (!PyArg_ParseTuple(arguments, "O!O!O!", &PyList_Type, &found, &PyList_Type, &classes,
                          &PyList_Type, &into))
        return NULL;
    for (Py_ssize_t i = 0; i < PyList_GET_SIZE(found); i++) {
        PyObject *object = PyList_GET_ITEM(found, i);
        Py_ssize_t at = PyList_GET_SIZE(classes) - 1;
        while (at >= 0 && PyList_GET_ITEM(classes, at) != (PyObject *)Py_TYPE(object))
            at--;
        if (at < 0)
            continue;
        if (PyList_Append(into, Py_None) != 0)
            return NULL;
        PyList_SET_ITEM(into, PyList_GET_SIZE(into) - 1, object);
        PyList_SET_ITEM(found, i, Py_None);
    }
    Py_RETURN_NONE;
}

PyObject *walks_list_types(PyObject *module, PyObject *arguments)
{
    PyObject *objects, *into;
    (void)module;
    if (!PyArg_ParseTuple(arguments, "O!O!", &PyList_Type, &objects, &PyList_Type, &into))
        return NULL;
    for (Py_ssize_t i = 0, count = PyList_GET_SIZE(objects); i < count; i++) {
        if (PyList_Append(into, (PyObject *)Py_TYPE(PyList_GET_ITEM(objects, i))) != 0)
            return NULL;
    }
    Py_RETURN_NONE;
}

struct search {
    struct bitmap seen, wanted;
    size_t missing, count, room;
    PyObject **queue; /* borrowed: no Python code runs meanwhile */
};

/* Returns 1 when nothing is missing, and -1 without memory. */
static int reach(PyObject *object, void *context)
{
    struct search *search = context;
    if (!PyObject_GC_IsTracked(object))
        return 0;
    if (Py_REFCNT(object) > 1) { /* else it is reached only once, and is in no list of targets */
        int was_seen = look_up(&search->seen, object, true);
        int is_wanted = was_seen == 0 ? look_up(&search->wanted, object, false) : 0;
        if (was_seen != 0 || is_wanted < 0)
            return was_seen > 0 ? 0 : -1;
        if (is_wanted && --search->missing == 0)
            return 1;
    }
    if (search->count == search->room) {
        search->room = 2 * search->room + 1;
        PyObject **larger = PyMem_Realloc(search->queue, search->room * sizeof(PyObject *));
        if (larger == NULL)
            return -1;
        search->queue = larger;
    }
    search->queue[search->count++] = object;
    return 0;
}

PyObject *walks_reaches(PyObject *module, PyObject *arguments)
{
    PyObject *roots, *targets;
    (void)module;
    if (!PyArg_ParseTuple(arguments, "O!O!", &PyList_Type, &roots, &PyList_Type, &targets))
        return NULL;
    struct search search = {.seen.blocks = PyDict_New(), .wanted.blocks = PyDict_New()};
    int result = search.seen.blocks != NULL && search.wanted.blocks != NULL ? 0 : -1;
    for (Py_ssize_t i = 0; result >= 0 && i < PyList_GET_SIZE(targets); i++) {
        result = look_up(&search.wanted, PyList_GET_ITEM(targets, i), true);
        search.missing += result == 0;
    }
    if (result >= 0)
        result = search.missing == 0 ? 1 : reach(roots, &search);
    for (size_t i = 0; result == 0 && i < search.count; i++)
        result = Py_TYPE(search.queue[i])->tp_traverse(search.queue[i], reach, &search);
    PyMem_Free(search.queue);
    Py_XDECREF(search.seen.blocks);
    Py_XDECREF(search.wanted.blocks);
    return result < 0 ? PyErr_NoMemory() : PyBool_FromLong(result);
}

/* --- Records ---------------------------------------------------------------------------------- */

struct census {
    Py_ssize_t count;
    bool has_dict;
};

static int count_referent(PyObject *object, void *context)
{
    struct census *census = context;
    census->count++;
    census->has_dict |= PyDict_Check(object) != 0;
    return 0;
}

/* Whether the instance has as many attributes as `names`, and no __dict__ yet, and whether its
 * class has none of these names. To ask for that dict would create it, and change the instance. */
static bool may_have_only(PyObject *object, PyObject *names)
{
    struct census census = {.count = -1}; /* its class is a referent, too */
    if (!PyType_HasFeature(Py_TYPE(object), Py_TPFLAGS_MANAGED_DICT))
        return false;
    (void)Py_TYPE(object)->tp_traverse(object, count_referent, &census);
    bool may = census.count == PyTuple_GET_SIZE(names) && !(census.count == 1 && census.has_dict);
    for (Py_ssize_t i = 0; may && i < census.count; i++) {
        PyObject *name = PyTuple_GET_ITEM(names, i);
        may = PyUnicode_CheckExact(name) && _PyType_Lookup(Py_TYPE(object), name) == NULL;
    }
    return may;
}

/* Of names or slots. False: one is missing or memory is, and nothing was appended. */
static bool append_fields(PyObject *object, PyObject *fields, PyObject *values)
{
    Py_ssize_t first = PyList_GET_SIZE(values);
    for (Py_ssize_t i = 0; i < PySequence_Fast_GET_SIZE(fields); i++) {
        PyObject *field = PySequence_Fast_GET_ITEM(fields, i);
        PyObject *value = PyTuple_Check(fields) ? PyObject_GenericGetAttr(object, field)
                                                : Py_TYPE(field)->tp_descr_get(field, object, NULL);
        bool is_appended = value != NULL && PyList_Append(values, value) == 0;
        Py_XDECREF(value);
        if (!is_appended) {
            PyErr_Clear();
            (void)PyList_SetSlice(values, first, PY_SSIZE_T_MAX, NULL);
            return false;
        }
    }
    return true;
}

static bool append_entries(PyObject *dict, bool with_keys, PyObject *values)
{
    PyObject *key, *value;
    for (Py_ssize_t at = 0; PyDict_Next(dict, &at, &key, &value);) {
        if ((with_keys && PyList_Append(values, key) != 0) || PyList_Append(values, value) != 0)
            return false;
    }
    return true;
}

static bool has_keys(PyObject *dict, PyObject *names)
{
    PyObject *key;
    bool has = PyDict_GET_SIZE(dict) == PyTuple_GET_SIZE(names);
    for (Py_ssize_t at = 0, i = 0; has && PyDict_Next(dict, &at, &key, NULL); i++)
        has = key == PyTuple_GET_ITEM(names, i);
    return has;
}

/* Returns its shape, which is `fields` if that fits. None: it is left to the caller. */
static PyObject *record_instance(PyObject *object, PyObject *fields, PyObject *values)
{
    bool is_direct = PyTuple_Check(fields) ? may_have_only(object, fields) : fields != Py_None;
    if (is_direct && append_fields(object, fields, values))
        return Py_NewRef(fields);
    if (!PyTuple_Check(fields) || PyErr_Occurred() != NULL)
        return PyErr_Occurred() != NULL ? NULL : Py_NewRef(Py_None);
    PyObject *dict = PyObject_GenericGetDict(object, NULL);
    PyObject *names = dict == NULL ? NULL : Py_NewRef(fields);
    while (names != NULL && !has_keys(dict, names)) { /* again, if a finalizer has changed it */
        PyObject *keys = PyDict_Keys(dict);
        Py_SETREF(names, keys == NULL ? NULL : PyList_AsTuple(keys));
        Py_XDECREF(keys);
    }
    if (names != NULL && !append_entries(dict, false, values))
        Py_CLEAR(names);
    Py_XDECREF(dict);
    return names;
}

/* Likewise. `latest` has the fields for each class, by its address. */
static PyObject *record_object(PyObject *object, PyObject *values, PyObject *latest,
                               PyObject *fields_of)
{
    Py_ssize_t first = PyList_GET_SIZE(values);
    bool is_table = PyDict_CheckExact(object) && !PyDict_GetItemString(object, "__builtins__");
    if (is_table || PyList_CheckExact(object) || PyTuple_CheckExact(object) ||
        PySet_CheckExact(object)) {
        bool is_appended = is_table ? append_entries(object, true, values)
                                    : PyList_SetSlice(values, first, first, object) == 0;
        return is_appended ? PyLong_FromSsize_t(PyList_GET_SIZE(values) - first) : NULL;
    }
    PyObject *key = PyLong_FromVoidPtr(Py_TYPE(object));
    PyObject *fields = key == NULL ? NULL : Py_XNewRef(PyDict_GetItem(latest, key));
    if (key != NULL && fields == NULL)
        fields = PyObject_CallOneArg(fields_of, (PyObject *)Py_TYPE(object));
    PyObject *shape = fields == NULL ? NULL : record_instance(object, fields, values);
    if (shape != NULL && PyDict_SetItem(latest, key, shape == Py_None ? fields : shape) != 0)
        Py_CLEAR(shape);
    Py_XDECREF(key);
    Py_XDECREF(fields);
    return shape;
}

static bool is_scalar(PyObject *object)
{
    return object == Py_None || PyUnicode_CheckExact(object) || PyLong_CheckExact(object) ||
           PyBool_Check(object) || PyFloat_CheckExact(object) || PyBytes_CheckExact(object);
}

PyObject *walks_record(PyObject *module, PyObject *arguments)
{
    PyObject *objects, *shapes, *values, *fields_of;
    struct bitmap seen = {.bits = NULL};
    (void)module;
    if (!PyArg_ParseTuple(arguments, "O!O!O!O!O", &PyList_Type, &objects, &PyList_Type, &shapes,
                          &PyList_Type, &values, &PyDict_Type, &seen.blocks, &fields_of))
        return NULL;
    PyObject *latest = PyDict_New(), *others = latest == NULL ? NULL : PyList_New(0);
    for (Py_ssize_t i = 0; others != NULL && i < PyList_GET_SIZE(objects); i++) {
        PyObject *object = PyList_GET_ITEM(objects, i), *shape = NULL;
        int is_done = is_scalar(object) ? 1 : look_up(&seen, object, true);
        if (is_done >= 0)
            shape = is_done ? Py_NewRef(Py_None) : record_object(object, values, latest, fields_of);
        if (shape == NULL || PyList_Append(shapes, shape) != 0 ||
            (shape == Py_None && !is_done && PyList_Append(others, object) != 0) ||
            (i % WALK_STEPS_A_LOOK == 0 && PyErr_CheckSignals() != 0))
            Py_CLEAR(others);
        Py_XDECREF(shape);
    }
    Py_XDECREF(latest);
    return others;
}

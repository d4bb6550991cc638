#define PY_SSIZE_T_CLEAN
#include "objects/python/entrance/values.h"

#include <math.h>

#include "objects/python/limits.h"

enum step { STEP_CLASS, STEP_FIELDS, STEP_REQUIRED, STEP_CONSTRUCTOR, STEP_OTHERWISE };

/* --- The request ------------------------------------------------------------------------------ */

PyObject *values_parse(PyObject *scan, PyObject *line)
{
    const char *text = PyBytes_AS_STRING(line);
    Py_ssize_t bytes = PyBytes_GET_SIZE(line), openings = 0;
    if (bytes > ENTRANCE_REQUEST_BYTES)
        Py_RETURN_NONE;
    while (bytes > 0 && (text[bytes - 1] == '\n' || text[bytes - 1] == '\r'))
        bytes--;
    for (Py_ssize_t i = 0; i < bytes; i++)
        openings += text[i] == '[' || text[i] == '{';
    PyObject *string =
        openings > ENTRANCE_OPENINGS_MAX ? NULL : PyUnicode_DecodeUTF8(text, bytes, NULL);
    PyObject *found = string == NULL ? NULL : PyObject_CallFunction(scan, "Oi", string, 0);
    const bool is_whole = found != NULL && PyLong_AsSsize_t(PyTuple_GET_ITEM(found, 1)) ==
                                               PyUnicode_GET_LENGTH(string);
    PyObject *message = Py_NewRef(is_whole ? PyTuple_GET_ITEM(found, 0) : Py_None);
    PyErr_Clear();
    Py_XDECREF(found);
    Py_XDECREF(string);
    return message;
}

bool values_may_have_tags(PyObject *line)
{
    const char *text = PyBytes_AS_STRING(line); /* JSON has no NUL */
    return strstr(text, "\"$") != NULL || strstr(text, "\"\\u0024") != NULL;
}

/* --- Arguments -------------------------------------------------------------------------------- */

static bool has_steps(PyObject *steps, PyObject *dict)
{
    PyObject *name;
    for (Py_ssize_t at = 0; PyDict_Next(dict, &at, &name, NULL);) {
        if (PyDict_GetItem(steps, name) == NULL)
            return false;
    }
    return true;
}

static bool is_record(PyObject *step, PyObject *value)
{
    PyObject *fields = PyTuple_GET_ITEM(step, STEP_FIELDS);
    PyObject *required = PyTuple_GET_ITEM(step, STEP_REQUIRED);
    if (fields == Py_None || !PyDict_CheckExact(value))
        return false;
    for (Py_ssize_t i = 0; i < PyTuple_GET_SIZE(required); i++) {
        if (PyDict_GetItem(value, PyTuple_GET_ITEM(required, i)) == NULL)
            return false;
    }
    return has_steps(fields, value);
}

static bool build_named(PyObject *steps, PyObject *dict);

/* It recurses as deep as the plan, which PLANNED_LEVELS of rpc/limits.py bounds. */
static PyObject *build(PyObject *step, PyObject *value)
{
    if (step == Py_None || (PyObject *)Py_TYPE(value) == PyTuple_GET_ITEM(step, STEP_CLASS))
        return Py_NewRef(value);
    if (!is_record(step, value))
        return PyObject_CallOneArg(PyTuple_GET_ITEM(step, STEP_OTHERWISE), value);
    if (!build_named(PyTuple_GET_ITEM(step, STEP_FIELDS), value))
        return NULL;
    return PyObject_VectorcallDict(PyTuple_GET_ITEM(step, STEP_CONSTRUCTOR), NULL, 0, value);
}

static bool build_named(PyObject *steps, PyObject *dict)
{
    PyObject *name, *value;
    for (Py_ssize_t at = 0; PyDict_Next(dict, &at, &name, &value);) {
        PyObject *made = build(PyDict_GetItem(steps, name), value);
        const bool is_built = made != NULL && PyDict_SetItem(dict, name, made) == 0;
        Py_XDECREF(made);
        if (!is_built)
            return false;
    }
    return true;
}

bool values_are_planned(PyObject *positional, PyObject *named, PyObject *params)
{
    if (PyList_CheckExact(params))
        return PyList_GET_SIZE(params) <= PyTuple_GET_SIZE(positional);
    return PyDict_CheckExact(params) && has_steps(named, params);
}

bool values_build(PyObject *positional, PyObject *named, PyObject *params)
{
    if (PyDict_CheckExact(params))
        return build_named(named, params);
    for (Py_ssize_t i = 0; i < PyList_GET_SIZE(params); i++) {
        PyObject *made = build(PyTuple_GET_ITEM(positional, i), PyList_GET_ITEM(params, i));
        if (made == NULL || PyList_SetItem(params, i, made) != 0)
            return false;
    }
    return true;
}

/* --- The result ------------------------------------------------------------------------------- */

struct flattening {
    PyObject *fields, *encode;
    Py_ssize_t bytes_left; /* roughly, of its JSON */
    int levels_left;
};

static PyObject *flatten(struct flattening *work, PyObject *value);

static bool is_ascii(PyObject *value)
{
    return PyUnicode_CheckExact(value) && PyUnicode_IS_ASCII(value);
}

static bool is_plain(PyObject *value)
{
    int overflows = 0;
    if (PyLong_CheckExact(value)) {
        (void)PyLong_AsLongLongAndOverflow(value, &overflows);
        return overflows == 0;
    }
    return value == Py_None || PyBool_Check(value) || is_ascii(value) ||
           (PyFloat_CheckExact(value) && isfinite(PyFloat_AS_DOUBLE(value)));
}

static bool has_plain_keys(struct flattening *work, PyObject *dict)
{
    PyObject *key;
    for (Py_ssize_t at = 0; PyDict_Next(dict, &at, &key, NULL);) {
        if (!is_ascii(key))
            return false;
        const char *text = PyUnicode_DATA(key);
        work->bytes_left -= PyUnicode_GET_LENGTH(key);
        if (text[0] == '$' || (Py_ssize_t)strlen(text) != PyUnicode_GET_LENGTH(key))
            return false;
    }
    return true;
}

/* Takes `copy`, a list or dict that no other thread can change, or NULL. */
static PyObject *flatten_items(struct flattening *work, PyObject *copy)
{
    PyObject *key, *item;
    bool is_good = copy != NULL && --work->levels_left >= 0;
    for (Py_ssize_t i = 0; is_good && PyList_Check(copy) && i < PyList_GET_SIZE(copy); i++) {
        item = flatten(work, PyList_GET_ITEM(copy, i));
        is_good = item != NULL && PyList_SetItem(copy, i, item) == 0;
    }
    for (Py_ssize_t at = 0; is_good && PyDict_Next(copy, &at, &key, &item);) {
        item = flatten(work, item);
        is_good = item != NULL && PyDict_SetItem(copy, key, item) == 0;
        Py_XDECREF(item);
    }
    work->levels_left++;
    if (!is_good)
        Py_CLEAR(copy);
    return copy;
}

static PyObject *fields_of(PyObject *record, PyObject *names)
{
    PyObject *fields = PyDict_New();
    for (Py_ssize_t i = 0; fields != NULL && i < PyTuple_GET_SIZE(names); i++) {
        PyObject *value = PyObject_GetAttr(record, PyTuple_GET_ITEM(names, i));
        if (value == NULL || PyDict_SetItem(fields, PyTuple_GET_ITEM(names, i), value) != 0)
            Py_CLEAR(fields);
        Py_XDECREF(value);
    }
    return fields;
}

/* It recurses at most ENTRANCE_RESULT_LEVELS deep. */
static PyObject *flatten(struct flattening *work, PyObject *value)
{
    const bool is_array = PyList_CheckExact(value) || PyTuple_CheckExact(value);
    if (is_array || PyDict_CheckExact(value))
        work->bytes_left -= ENTRANCE_VALUE_BYTES * PyObject_Length(value);
    else if (is_ascii(value))
        work->bytes_left -= PyUnicode_GET_LENGTH(value);
    if (work->bytes_left < 0)
        return NULL;
    if (is_plain(value))
        return Py_NewRef(value);
    if (is_array)
        return flatten_items(work, PySequence_List(value));
    if (PyDict_CheckExact(value) && has_plain_keys(work, value))
        return flatten_items(work, PyDict_Copy(value));
    PyObject *names = PyDict_GetItem(work->fields, (PyObject *)Py_TYPE(value)); /* NULL for None */
    if (names != NULL) {
        work->bytes_left -= ENTRANCE_VALUE_BYTES * PyTuple_GET_SIZE(names);
        return flatten_items(work, fields_of(value, names));
    }
    work->bytes_left -= ENTRANCE_ENCODED_BYTES;
    return PyObject_CallOneArg(work->encode, value);
}

PyObject *values_flatten(PyObject *value, PyObject *fields, PyObject *encode)
{
    struct flattening work = {fields, encode, ENTRANCE_RESULT_BYTES, ENTRANCE_RESULT_LEVELS};
    PyObject *made = flatten(&work, value);
    PyErr_Clear();
    return made;
}

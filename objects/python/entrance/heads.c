#define PY_SSIZE_T_CLEAN
#include "objects/python/entrance/heads.h"

#include <picohttpparser.h>

enum { CHUNKS_MALFORMED = -1, CHUNKS_INCOMPLETE = -2 };

static PyObject *text_of(struct http_text text)
{
    return PyUnicode_DecodeLatin1(text.at, (Py_ssize_t)text.bytes, NULL);
}

PyObject *heads_make(const struct http_request *request, size_t head_bytes)
{
    static const char *const verbs[] = {
        [HTTP_GET] = "GET", [HTTP_HEAD] = "", [HTTP_POST] = "POST", [HTTP_OTHER] = ""};
    return Py_BuildValue("sNNNNnKNN", verbs[request->method], text_of(request->path),
                         text_of(request->bearer), text_of(request->idempotency_key),
                         PyBool_FromLong(request->closes), (Py_ssize_t)head_bytes,
                         (unsigned long long)request->body_bytes,
                         PyBool_FromLong(request->is_chunked), PyBool_FromLong(request->expects));
}

PyObject *heads_read(PyObject *module, PyObject *input)
{
    struct http_request request;
    size_t head_bytes;
    (void)module;
    if (!PyByteArray_Check(input))
        return PyErr_Format(PyExc_TypeError, "the input is a bytearray");
    switch (http_read(PyByteArray_AS_STRING(input), (size_t)PyByteArray_GET_SIZE(input), &request,
                      &head_bytes)) {
    case HTTP_READ:
        return heads_make(&request, head_bytes);
    case HTTP_INCOMPLETE:
        Py_RETURN_NONE;
    default:
        return PyErr_Format(PyExc_ValueError, "malformed");
    }
}

PyObject *heads_read_chunks(PyObject *module, PyObject *arguments)
{
    struct phr_chunked_decoder decoder = {.consume_trailer = true};
    PyObject *state, *input;
    (void)module;
    if (!PyArg_ParseTuple(arguments, "YY", &state, &input))
        return NULL;
    if (PyByteArray_GET_SIZE(state) == sizeof decoder)
        memcpy(&decoder, PyByteArray_AS_STRING(state), sizeof decoder);
    else if (PyByteArray_Resize(state, sizeof decoder) != 0)
        return NULL;
    size_t bytes = (size_t)PyByteArray_GET_SIZE(input);
    const ssize_t rest = phr_decode_chunked(&decoder, PyByteArray_AS_STRING(input), &bytes);
    memcpy(PyByteArray_AS_STRING(state), &decoder, sizeof decoder);
    if (rest == CHUNKS_MALFORMED)
        return PyErr_Format(PyExc_ValueError, "malformed");
    return Py_BuildValue("nN", (Py_ssize_t)bytes,
                         rest == CHUNKS_INCOMPLETE ? Py_NewRef(Py_None) : PyLong_FromSsize_t(rest));
}

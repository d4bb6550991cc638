/* The framing of HTTP requests, for the entrance and for http/framing.py. All need the GIL. */
#ifndef OBJECTS_PYTHON_ENTRANCE_HEADS_H
#define OBJECTS_PYTHON_ENTRANCE_HEADS_H

#include <Python.h>

#include "objects/web/http.h"

/* A new tuple for a parsed head: (verb, path, token, key, closes, head_bytes, body_bytes,
 * is_chunked, expects). The verb is GET, POST or empty. Texts are decoded as Latin-1. NULL: an
 * exception is set. */
PyObject *heads_make(const struct http_request *request, size_t head_bytes);

/* read_head(input) -> such a tuple, or None while it is incomplete. Raises ValueError. */
PyObject *heads_read(PyObject *module, PyObject *input);

/* read_chunks(state, input) -> (data_bytes, rest_bytes). It decodes the bytearray `input` in place.
 * If the body has ended, the next request's bytes follow its data; otherwise `rest_bytes` is None.
 * `state` is a bytearray, which is empty at a body's start. Raises ValueError. */
PyObject *heads_read_chunks(PyObject *module, PyObject *arguments);

#endif

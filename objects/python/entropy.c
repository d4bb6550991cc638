/* Keeps the world's Python from drawing the same random numbers in two histories. The linker
 * redirects two of CPython's calls here (cpython.mk), so this holds in every process of it.
 *
 * - OpenSSL gets each byte from the node, and so has no state that a restore point could keep.
 * - A generator of `random` compares the history before each draw, which costs no system call. In a
 *   new one it is reseeded, unless a program has made it and chosen its seed or state. */
#include <Python.h>

#include <dlfcn.h>
#include <stdbool.h>
#include <sys/auxv.h>
#include <sys/random.h>

#include "include/world/world_identity.h"

void *__real_dlopen(const char *path, int flags);
void *__wrap_dlopen(const char *path, int flags);
PyObject *__real_PyType_FromModuleAndSpec(PyObject *module, PyType_Spec *spec, PyObject *bases);
PyObject *__wrap_PyType_FromModuleAndSpec(PyObject *module, PyType_Spec *spec, PyObject *bases);

/* --- OpenSSL ---------------------------------------------------------------------------------- */

/* RAND_METHOD of <openssl/rand.h>, since OpenSSL 1.1. */
struct rand_method {
    int (*seed)(const void *data, int bytes);
    int (*bytes)(unsigned char *to, int bytes);
    void (*cleanup)(void);
    int (*add)(const void *data, int bytes, double entropy);
    int (*pseudorand)(unsigned char *to, int bytes);
    int (*status)(void);
};

static int rand_bytes(unsigned char *to, int bytes)
{
    for (ssize_t done = 0; done < bytes;) {
        const ssize_t got = getrandom(to + done, (size_t)(bytes - done), 0);
        if (got < 0 && errno != EINTR)
            return 0;
        done += got < 0 ? 0 : got;
    }
    return 1;
}

static int rand_add(const void *data, int bytes, double entropy)
{
    (void)data, (void)bytes, (void)entropy;
    return 1;
}

static int rand_status(void)
{
    return 1;
}

/* Loads an extension module. dlsym also searches the libraries that it needs. */
void *__wrap_dlopen(const char *path, int flags)
{
    static const struct rand_method method = {
        .bytes = rand_bytes, .add = rand_add, .pseudorand = rand_bytes, .status = rand_status};
    int (*set_method)(const struct rand_method *);
    void *library = __real_dlopen(path, flags);
    if (library == NULL)
        return NULL;
    *(void **)&set_method = dlsym(library, "RAND_set_rand_method");
    if (set_method != NULL)
        (void)set_method(&method);
    (void)dlerror();
    return library;
}

/* --- The module `random` ---------------------------------------------------------------------- */

/* Follows CPython's own fields in each generator. */
struct seeding {
    uint64_t history;
    bool is_from_entropy;
};

static const volatile uint64_t *history = &(const uint64_t){0};
static int seeding_offset;
static PyCFunction plain_random, plain_getrandbits, plain_getstate, plain_setstate, plain_seed;

static struct seeding *seeding_of(PyObject *generator)
{
    return (struct seeding *)((char *)generator + seeding_offset);
}

static PyObject *seed(PyObject *generator, PyObject *const *arguments, Py_ssize_t count)
{
    const struct seeding now = {*history, count == 0 || arguments[0] == Py_None};
    PyObject *result = ((_PyCFunctionFast)(void (*)(void))plain_seed)(generator, arguments, count);
    if (result != NULL)
        *seeding_of(generator) = now;
    return result;
}

static PyObject *set_state(PyObject *generator, PyObject *state)
{
    PyObject *result = plain_setstate(generator, state);
    if (result != NULL)
        *seeding_of(generator) = (struct seeding){.history = *history};
    return result;
}

/* Is it the one behind the module's functions? Each session has its own copy of that module. */
static bool belongs_to_module(PyObject *generator)
{
    PyObject *method = PyDict_GetItemString(Py_TYPE(generator)->tp_dict, "seed");
    return method != NULL && PyFunction_Check(method) &&
           PyDict_GetItemString(PyFunction_GET_GLOBALS(method), "_inst") == generator;
}

/* False: an exception is set. */
static bool enter_history(PyObject *generator)
{
    struct seeding *seeding = seeding_of(generator);
    if (seeding->history == *history)
        return true;
    if (!seeding->is_from_entropy && !belongs_to_module(generator)) {
        seeding->history = *history;
        return true;
    }
    PyObject *result = seed(generator, NULL, 0);
    Py_XDECREF(result);
    return result != NULL;
}

static PyObject *draw_float(PyObject *generator, PyObject *none)
{
    return enter_history(generator) ? plain_random(generator, none) : NULL;
}

static PyObject *draw_bits(PyObject *generator, PyObject *count)
{
    return enter_history(generator) ? plain_getrandbits(generator, count) : NULL;
}

static PyObject *get_state(PyObject *generator, PyObject *none)
{
    return enter_history(generator) ? plain_getstate(generator, none) : NULL;
}

/* Returns CPython's function. */
static PyCFunction replace(const PyType_Spec *spec, const char *name, int flags, PyCFunction ours)
{
    const PyType_Slot *slot = spec->slots;
    while (slot->slot != Py_tp_methods)
        slot++;
    for (PyMethodDef *method = slot->pfunc; method->ml_name != NULL; method++) {
        const PyCFunction plain = method->ml_meth;
        if (strcmp(method->ml_name, name) == 0 && method->ml_flags == flags) {
            method->ml_meth = ours;
            return plain;
        }
    }
    Py_FatalError("_random.Random lacks a method that entropy.c replaces");
}

PyObject *__wrap_PyType_FromModuleAndSpec(PyObject *module, PyType_Spec *spec, PyObject *bases)
{
    if (seeding_offset == 0 && strcmp(spec->name, "_random.Random") == 0) {
        const uintptr_t vdso = getauxval(AT_SYSINFO_EHDR);
        if (vdso != 0)
            history = (const uint64_t *)(vdso + WORLD_HISTORY_VDSO_OFFSET);
        seeding_offset = spec->basicsize;
        spec->basicsize += (int)sizeof(struct seeding);
        plain_random = replace(spec, "random", METH_NOARGS, draw_float);
        plain_getrandbits = replace(spec, "getrandbits", METH_O, draw_bits);
        plain_getstate = replace(spec, "getstate", METH_NOARGS, get_state);
        plain_setstate = replace(spec, "setstate", METH_O, set_state);
        plain_seed = replace(spec, "seed", METH_FASTCALL, _PyCFunction_CAST(seed));
    }
    return __real_PyType_FromModuleAndSpec(module, spec, bases);
}

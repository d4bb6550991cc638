#define PY_SSIZE_T_CLEAN
#include "objects/python/module.h"

#include <stdbool.h>
#include <sys/inotify.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/timerfd.h>

#include "objects/python/ahead.h"
#include "objects/python/ask.h"
#include "objects/python/contexts.h"
#include "objects/python/crashes.h"
#include "objects/python/deadlines.h"
#include "objects/python/entrance/heads.h"
#include "objects/python/entrance/loop.h"
#include "objects/python/entrance/relief.h"
#include "objects/python/garbage.h"
#include "objects/python/interrupts.h"
#include "objects/python/lock.h"
#include "objects/python/sources.h"
#include "objects/python/walks.h"

#define GATHERED_BYTES_MAX 1024 /* of a line */
#define NS_PER_S 1000000000

/* -1: an exception is set. */
static long ask_waiting(enum python_request request, uint64_t number, void *buffer, size_t bytes)
{
    for (;;) {
        PyThreadState *thread = PyEval_SaveThread();
        long result = ask(request, number, buffer, bytes);
        PyEval_RestoreThread(thread);
        if (result >= 0)
            return result;
        if (errno != EINTR)
            (void)PyErr_SetFromErrno(PyExc_OSError);
        if (PyErr_Occurred() != NULL || PyErr_CheckSignals() != 0)
            return -1;
    }
}

static PyObject *ask_as_reported(PyObject *arguments, bool waits)
{
    int request;
    unsigned long long number = 0;
    Py_buffer buffer = {.buf = NULL};
    Py_ssize_t bytes = -1;
    if (!PyArg_ParseTuple(arguments, "i|Ky*n", &request, &number, &buffer, &bytes))
        return NULL;
    size_t reported = (size_t)(bytes < 0 || buffer.len > 0 ? buffer.len : bytes);
    void *at = buffer.len > 0 ? buffer.buf : NULL;
    long result = waits ? ask_waiting((enum python_request)request, number, at, reported)
                        : ask((enum python_request)request, number, at, reported);
    if (result < 0 && !waits)
        (void)PyErr_SetFromErrno(PyExc_OSError);
    PyBuffer_Release(&buffer);
    return result < 0 ? NULL : PyLong_FromLong(result);
}

static PyObject *world_ask(PyObject *module, PyObject *arguments)
{
    (void)module;
    return ask_as_reported(arguments, false);
}

static PyObject *world_wait(PyObject *module, PyObject *arguments)
{
    (void)module;
    return ask_as_reported(arguments, true);
}

/* The lock is kept while there is room: who prints does not wait for those who compute. False: an
 * exception is set. */
static bool write_all(enum python_request request, uint64_t stream, const char *text, size_t bytes)
{
    long result = 0;
    for (size_t done = 0; done < bytes && result >= 0; done += (size_t)result) {
        result = ask(request, stream, text + done, bytes - done);
        if (result < 0 && errno == EAGAIN)
            result = ask_waiting(PYTHON_WAIT_ROOM, 0, NULL, 0);
        else if (result < 0)
            (void)PyErr_SetFromErrno(PyExc_OSError);
    }
    return result >= 0;
}

/* `print` writes each value, and the line's end, apart: a client would get as many pieces. */
static PyObject *plain_print;
static __thread struct {
    bool is_on;
    uint64_t stream;
    size_t bytes;
    char text[GATHERED_BYTES_MAX];
} gathered;

static bool write_gathered(void)
{
    char text[GATHERED_BYTES_MAX]; /* a handler of a signal may print while this waits */
    size_t bytes = gathered.bytes;
    memcpy(text, gathered.text, bytes);
    gathered.bytes = 0;
    return write_all(PYTHON_WRITE, gathered.stream, text, bytes);
}

void module_abandon_print(void)
{
    gathered.is_on = false;
    if (!write_gathered())
        PyErr_Clear();
}

static PyObject *print(PyObject *module, PyObject *values, PyObject *options)
{
    PyObject *type, *error, *traceback;
    bool was_on = gathered.is_on;
    (void)module;
    gathered.is_on = !was_on; /* what a value prints while it is shown goes at once */
    PyObject *result = PyObject_Call(plain_print, values, options);
    gathered.is_on = was_on;
    PyErr_Fetch(&type, &error, &traceback);
    if (!write_gathered())
        Py_CLEAR(result);
    if (type != NULL)
        PyErr_Restore(type, error, traceback);
    return result;
}

/* gathering(print) -> one to stand in its place. */
static PyObject *gathering(PyObject *module, PyObject *plain)
{
    static PyMethodDef definition = {"print", _PyCFunction_CAST(print),
                                     METH_VARARGS | METH_KEYWORDS, NULL};
    (void)module;
    if (!PyCFunction_Check(plain))
        return PyErr_Format(PyExc_TypeError, "it stands in for the built-in print");
    PyCFunctionObject *theirs = (PyCFunctionObject *)Py_NewRef(plain);
    plain_print = plain;
    definition.ml_doc = theirs->m_ml->ml_doc;
    return PyCFunction_NewEx(&definition, theirs->m_self, theirs->m_module);
}

static PyObject *write_content(enum python_request request, uint64_t stream, PyObject *content)
{
    Py_buffer buffer;
    if (PyObject_GetBuffer(content, &buffer, PyBUF_SIMPLE) != 0)
        return NULL;
    size_t bytes = (size_t)buffer.len;
    bool gathers = gathered.is_on && request == PYTHON_WRITE && bytes <= GATHERED_BYTES_MAX;
    bool fits =
        gathers && stream == gathered.stream && gathered.bytes + bytes <= GATHERED_BYTES_MAX;
    bool is_good =
        (fits || write_gathered()) && (gathers || write_all(request, stream, buffer.buf, bytes));
    if (is_good && gathers) {
        memcpy(gathered.text + gathered.bytes, buffer.buf, bytes);
        gathered.bytes += bytes;
        gathered.stream = stream;
    }
    PyBuffer_Release(&buffer);
    return is_good ? PyLong_FromSize_t(bytes) : NULL;
}

static PyObject *write_output(PyObject *module, PyObject *content)
{
    (void)module;
    return write_content(PYTHON_WRITE, STDOUT_FILENO, content);
}

static PyObject *write_errors(PyObject *module, PyObject *content)
{
    (void)module;
    return write_content(PYTHON_WRITE, STDERR_FILENO, content);
}

static PyObject *show(PyObject *module, PyObject *content)
{
    (void)module;
    return write_content(PYTHON_SHOW, 0, content);
}

/* Asked at each step through `root`: os.stat would give the lock away, and make twenty objects. */
static PyObject *find_number(PyObject *path, bool of_directory)
{
    PyObject *bytes;
    struct stat facts;
    if (!PyUnicode_FSConverter(path, &bytes))
        return NULL;
    const char *name = PyBytes_AS_STRING(bytes);
    bool is_there =
        of_directory ? stat(name, &facts) == 0 && S_ISDIR(facts.st_mode) : lstat(name, &facts) == 0;
    Py_DECREF(bytes);
    return PyLong_FromUnsignedLong(is_there ? facts.st_ino : 0);
}

/* Return the inode number of the directory at `path`, or 0 if there is none. */
static PyObject *number_of(PyObject *module, PyObject *path)
{
    (void)module;
    return find_number(path, true);
}

/* Of whatever has that name, also a link; 0: nothing has. */
static PyObject *node_of(PyObject *module, PyObject *path)
{
    (void)module;
    return find_number(path, false);
}

/* watch(file, path, events) -> file: inotify. A negative `file`: a new one. */
static PyObject *watch(PyObject *module, PyObject *arguments)
{
    int file;
    PyObject *path;
    unsigned events;
    (void)module;
    if (!PyArg_ParseTuple(arguments, "iO&I", &file, PyUnicode_FSConverter, &path, &events))
        return NULL;
    file = file < 0 ? inotify_init1(IN_CLOEXEC | IN_NONBLOCK) : file;
    if (file >= 0) /* if the path has vanished, its directory's watch reports that */
        (void)inotify_add_watch(file, PyBytes_AS_STRING(path), events);
    Py_DECREF(path);
    return PyLong_FromLong(file);
}

/* set_timer(file, time_ns) -> file: a timerfd that becomes readable at that time of the wall clock;
 * with 0, never. A negative `file`: a new one. */
static PyObject *set_timer(PyObject *module, PyObject *arguments)
{
    int file;
    long long time_ns;
    (void)module;
    if (!PyArg_ParseTuple(arguments, "iL", &file, &time_ns))
        return NULL;
    const struct itimerspec setting = {.it_value = {time_ns / NS_PER_S, time_ns % NS_PER_S}};
    file = file < 0 ? timerfd_create(CLOCK_REALTIME, TFD_CLOEXEC) : file;
    if (file < 0 || timerfd_settime(file, TFD_TIMER_ABSTIME, &setting, NULL) != 0)
        return PyErr_SetFromErrno(PyExc_OSError);
    return PyLong_FromLong(file);
}

static PyObject *name_calls_thread(PyObject *module, PyObject *none)
{
    (void)module, (void)none;
    return prctl(PR_SET_NAME, PYTHON_CALLS_THREAD) == 0 ? Py_NewRef(Py_None)
                                                        : PyErr_SetFromErrno(PyExc_OSError);
}

static PyMethodDef functions[] = {
    {"ask", world_ask, METH_VARARGS, NULL},
    {"wait", world_wait, METH_VARARGS, NULL},
    {"write_output", write_output, METH_O, NULL},
    {"write_errors", write_errors, METH_O, NULL},
    {"show", show, METH_O, NULL},
    {"gathering", gathering, METH_O, NULL},
    {"number_of", number_of, METH_O, NULL},
    {"node_of", node_of, METH_O, NULL},
    {"watch", watch, METH_VARARGS, NULL},
    {"set_timer", set_timer, METH_VARARGS, NULL},
    {"name_calls_thread", name_calls_thread, METH_NOARGS, NULL},
    {"serve_calls", entrance_serve, METH_O, NULL},
    {"relieve", relief_ask, METH_NOARGS, NULL},
    {"leads", relief_tell_leads, METH_NOARGS, NULL},
    {"appear_as", entrance_appear_as, METH_O, NULL},
    {"read_head", heads_read, METH_O, NULL},
    {"read_chunks", heads_read_chunks, METH_VARARGS, NULL},
    {"await_world", ahead_await_world, METH_NOARGS, NULL},
    {"slots", contexts_name_slots, METH_O, NULL},
    {"enter", contexts_enter, METH_O, NULL},
    {"import_in_program", contexts_wrap_import, METH_O, NULL},
    {"install", interrupts_install, METH_O, NULL},
    {"exposed", _PyCFunction_CAST(interrupts_call_exposed), METH_FASTCALL, NULL},
    {"sheltered", _PyCFunction_CAST(interrupts_call_sheltered), METH_FASTCALL, NULL},
    {"forget_interrupts", interrupts_forget, METH_NOARGS, NULL},
    {"send", interrupts_send, METH_VARARGS, NULL},
    {"come_first", lock_come_first, METH_NOARGS, NULL},
    {"call_within", deadlines_call, METH_VARARGS, NULL},
    {"was_early", deadlines_was_early, METH_NOARGS, NULL},
    {"hurry", deadlines_bring_forward, METH_VARARGS, NULL},
    {"contain_crashes", crashes_contain, METH_O, NULL},
    {"release_frames", crashes_release_frames, METH_NOARGS, NULL},
    {"forget_crashes", crashes_forget, METH_NOARGS, NULL},
    {"watch_garbage", garbage_watch, METH_NOARGS, NULL},
    {"collect_from", garbage_collect_from, METH_O, NULL},
    {"tidy", garbage_tidy, METH_NOARGS, NULL},
    {"spare_callers", garbage_spare_callers, METH_NOARGS, NULL},
    {"follow_limit", version_follow_limit, METH_NOARGS, NULL},
    {"keep_source", sources_keep, METH_VARARGS, NULL},
    {"source_of", sources_get, METH_O, NULL},
    {"sift", walks_sift, METH_VARARGS, NULL},
    {"list_types", walks_list_types, METH_VARARGS, NULL},
    {"reaches", walks_reaches, METH_VARARGS, NULL},
    {"record", walks_record, METH_VARARGS, NULL},
    {NULL, NULL, 0, NULL}};

#define REQUEST(name) {#name, PYTHON_##name},
#define FACT(name) {"FACT_" #name, PYTHON_FACT_##name},

static const struct {
    const char *name;
    long value;
} constants[] = {REQUEST(JOB_PROMPT) REQUEST(JOB_PROGRAM) REQUEST(JOB_FORGET) REQUEST(JOB_HISTORY)
                     REQUEST(BEGIN_OWN) REQUEST(BEGIN_BESIDE) REQUEST(BEGIN_WISH)
                         REQUEST(SIGNAL_END) REQUEST(JOB_LOSS_ENDS) PYTHON_REQUESTS(REQUEST)
                             PYTHON_FACTS(FACT)};

PyObject *module_make(void)
{
    static PyModuleDef definition = {PyModuleDef_HEAD_INIT, .m_name = "_world", .m_size = -1,
                                     .m_methods = functions};
    PyObject *module = PyModule_Create(&definition);
    for (size_t i = 0; module != NULL && i < sizeof constants / sizeof *constants; i++) {
        if (PyModule_AddIntConstant(module, constants[i].name, constants[i].value) != 0)
            Py_CLEAR(module);
    }
    return module;
}

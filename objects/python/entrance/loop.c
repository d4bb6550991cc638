#define PY_SSIZE_T_CLEAN
#include "objects/python/entrance/loop.h"

#include <pthread.h>
#include <sys/epoll.h>
#include <sys/fsuid.h>
#include <sys/prctl.h>
#include <sys/socket.h>

#include "include/world/withdrawals.h"
#include "objects/python/ask.h"
#include "objects/python/entrance/heads.h"
#include "objects/python/entrance/relief.h"
#include "objects/python/entrance/values.h"
#include "objects/python/interrupts.h"
#include "objects/python/limits.h"

/* Attributes of the hooks, and of a connection. */
/* clang-format off */
#define HOOKS(DO)                                                                               \
    DO(poll) DO(connections) DO(acquire) DO(release) DO(start_thread) DO(catch_up) DO(handle)   \
    DO(submit) DO(granted) DO(take_granted) DO(scan) DO(begin) DO(end) DO(conclude) DO(recover) \
    DO(leave)
#define NAMES(DO) \
    DO(is_idle) DO(is_busy) DO(is_http) DO(input) DO(line) DO(head) DO(deliver) DO(descriptor)
/* clang-format on */
#define MEMBER(name) PyObject *name;

static struct {
    HOOKS(MEMBER)
} hooks;
static struct {
    NAMES(MEMBER)
} names;

/* The tuple that the hook `begin` returns. */
enum begun {
    BEGUN_TARGET,
    BEGUN_FUNCTION,
    BEGUN_POSITIONAL,
    BEGUN_NAMED,
    BEGUN_PARAMS,
    BEGUN_FIELDS,
    BEGUN_ENCODE
};

/* A thread that takes the lead continues with these. */
static struct epoll_event ready[ENTRANCE_EVENTS_MAX];
static int ready_count, ready_next, poll_file;
static long withdrawals_mark = -1;
static bool is_forked; /* a method has forked, and has returned in the child */

static __thread PyObject *native_thread;

/* The hooks handle what they can. A shortage of memory ends only the step at hand. */
static void drop(PyObject *result)
{
    if (result == NULL && !PyErr_ExceptionMatches(PyExc_MemoryError))
        PyErr_WriteUnraisable(NULL);
    PyErr_Clear();
    Py_XDECREF(result);
}

/* Borrowed: the connection keeps it while the calling thread runs no Python code. */
static PyObject *attribute(PyObject *connection, PyObject *name)
{
    PyObject *value = PyObject_GetAttr(connection, name);
    Py_XDECREF(value);
    return value;
}

static bool set_state(PyObject *connection, PyObject *line, bool is_busy)
{
    return PyObject_SetAttr(connection, names.line, line) == 0 &&
           PyObject_SetAttr(connection, names.is_idle, is_busy ? Py_False : Py_True) == 0 &&
           PyObject_SetAttr(connection, names.is_busy, is_busy ? Py_True : Py_False) == 0;
}

static PyObject *take_exception(void)
{
    PyObject *type, *error, *traceback;
    PyErr_Fetch(&type, &error, &traceback);
    PyErr_NormalizeException(&type, &error, &traceback);
    if (traceback != NULL)
        (void)PyException_SetTraceback(error, traceback);
    Py_XDECREF(type);
    Py_XDECREF(traceback);
    return error;
}

/* --- Reading ---------------------------------------------------------------------------------- */

/* The request's body, if `text` is one whole POST and nothing more. */
static PyObject *frame_http(PyObject *connection, const char *text, size_t bytes)
{
    struct http_request request;
    size_t head_bytes;
    if (http_read(text, bytes, &request, &head_bytes) != HTTP_READ || request.method != HTTP_POST ||
        request.is_chunked || request.body_bytes != bytes - head_bytes)
        return NULL;
    PyObject *head = heads_make(&request, head_bytes);
    const bool is_set = head != NULL && PyObject_SetAttr(connection, names.head, head) == 0;
    Py_XDECREF(head);
    return is_set ? PyBytes_FromStringAndSize(text + head_bytes, (Py_ssize_t)request.body_bytes)
                  : NULL;
}

/* One whole line. Space around it is left for `rpc` to remove. */
static PyObject *frame_line(const char *text, size_t bytes)
{
    if (text[0] != '{' || memchr(text, '\n', bytes) != text + bytes - 1 || text[bytes - 2] != '}')
        return NULL;
    return PyBytes_FromStringAndSize(text, (Py_ssize_t)bytes - 1);
}

/* With the server's lock. True: the connection is busy with a request. Otherwise its `input` has
 * what has come. False with an exception: some of that is lost. */
static bool read_request(PyObject *connection, int file)
{
    static char text[ENTRANCE_REQUEST_BYTES];
    PyObject *input = attribute(connection, names.input);
    if (input == NULL || attribute(connection, names.is_idle) != Py_True)
        return false;
    const size_t before = (size_t)PyByteArray_GET_SIZE(input);
    const ssize_t got =
        before < sizeof text ? recv(file, text + before, sizeof text - before, 0) : 0;
    if (got <= 0)
        return false;
    const size_t bytes = before + (size_t)got;
    memcpy(text, PyByteArray_AS_STRING(input), before);
    PyObject *line = attribute(connection, names.is_http) == Py_True
                         ? frame_http(connection, text, bytes)
                         : frame_line(text, bytes);
    if (line != NULL) {
        const bool is_set = PyByteArray_Resize(input, 0) == 0 && set_state(connection, line, true);
        Py_DECREF(line);
        return is_set;
    }
    if (!PyErr_Occurred() && PyByteArray_Resize(input, (Py_ssize_t)bytes) == 0)
        memcpy(PyByteArray_AS_STRING(input), text, bytes);
    return false;
}

static void recover(PyObject *connection)
{
    PyObject *error = take_exception();
    drop(PyObject_CallFunctionObjArgs(hooks.recover, connection, error, NULL));
    Py_XDECREF(error);
}

/* A connection that has a request now, or NULL. */
static PyObject *take_event(int file)
{
    PyObject *number = PyLong_FromLong(file), *due = NULL;
    drop(PyObject_CallNoArgs(hooks.acquire));
    PyObject *connection = Py_XNewRef(number ? PyDict_GetItem(hooks.connections, number) : NULL);
    if (connection != NULL && read_request(connection, file))
        due = Py_NewRef(connection);
    else if (!PyErr_Occurred())
        due = PyObject_CallOneArg(hooks.handle, number);
    if (due == NULL)
        recover(connection != NULL ? connection : Py_None);
    drop(PyObject_CallNoArgs(hooks.release));
    Py_XDECREF(connection);
    Py_XDECREF(number);
    if (due == Py_None)
        Py_CLEAR(due);
    return due;
}

/* --- Calling ---------------------------------------------------------------------------------- */

struct invocation {
    PyObject *begun;
    bool is_built;
};

static PyObject *invoke(void *argument)
{
    struct invocation *call = argument;
    PyObject *const *begun = PySequence_Fast_ITEMS(call->begun);
    PyObject *params = begun[BEGUN_PARAMS], *function = begun[BEGUN_FUNCTION];
    call->is_built = values_build(begun[BEGUN_POSITIONAL], begun[BEGUN_NAMED], params);
    if (!call->is_built)
        return NULL;
    if (PyDict_Check(params))
        return PyObject_VectorcallDict(function, &begun[BEGUN_TARGET], 1, params);
    if (PyList_Insert(params, 0, begun[BEGUN_TARGET]) != 0)
        return NULL;
    return PyObject_Vectorcall(function, PySequence_Fast_ITEMS(params),
                               (size_t)PyList_GET_SIZE(params), NULL);
}

/* Ends the call. Returns the reply that is left to send, or None; NULL with an exception. */
static PyObject *perform(PyObject *connection, PyObject *begun, bool may_have_tags)
{
    PyObject *const *parts = PySequence_Fast_ITEMS(begun);
    if (may_have_tags ||
        !values_are_planned(parts[BEGUN_POSITIONAL], parts[BEGUN_NAMED], parts[BEGUN_PARAMS]))
        return PyObject_CallFunctionObjArgs(hooks.conclude, connection, begun, NULL);
    struct invocation call = {begun, false};
    PyObject *result = interrupts_run_method(invoke, &call);
    PyObject *error = result == NULL ? take_exception() : NULL;
    PyObject *flat =
        result != NULL ? values_flatten(result, parts[BEGUN_FIELDS], parts[BEGUN_ENCODE]) : NULL;
    PyObject *reply;
    if (is_forked)
        reply = Py_NewRef(Py_None);
    else if (flat != NULL)
        reply = PyObject_CallFunctionObjArgs(hooks.end, connection, begun, flat, NULL);
    else
        reply = PyObject_CallFunction(
            hooks.conclude, "OO(OON)", connection, begun, result != NULL ? result : Py_None,
            error != NULL ? error : Py_None, PyBool_FromLong(call.is_built));
    Py_XDECREF(flat);
    Py_XDECREF(error);
    Py_XDECREF(result);
    return reply;
}

/* Nobody else touches a busy connection, so it needs no lock. False: an exception is set. */
static bool send_reply(PyObject *connection, PyObject *reply)
{
    const int file = (int)PyLong_AsLong(attribute(connection, names.descriptor));
    const Py_ssize_t bytes = PyBytes_GET_SIZE(reply);
    ssize_t sent = send(file, PyBytes_AS_STRING(reply), (size_t)bytes, MSG_NOSIGNAL);
    sent = Py_MAX(sent, 0);
    PyObject *rest = PyBytes_FromStringAndSize(PyBytes_AS_STRING(reply) + sent, bytes - sent);
    struct epoll_event event = {.events = EPOLLIN | EPOLLONESHOT, .data.fd = file};
    if (rest == NULL)
        return false;
    if (sent == bytes && epoll_ctl(poll_file, EPOLL_CTL_MOD, file, &event) == 0)
        (void)set_state(connection, rest, false);
    else
        Py_XDECREF(PyObject_CallMethodOneArg(connection, names.deliver, rest));
    Py_DECREF(rest);
    return !PyErr_Occurred();
}

static void answer(PyObject *connection)
{
    PyObject *line = PyObject_GetAttr(connection, names.line), *begun = NULL, *reply = NULL;
    PyObject *message = line != NULL ? values_parse(hooks.scan, line) : NULL;
    relief_begin_call();
    if (message != NULL)
        begun = PyObject_CallFunctionObjArgs(hooks.begin, connection, message, native_thread, NULL);
    if (begun != NULL)
        reply = begun == Py_None ? Py_NewRef(Py_None)
                                 : perform(connection, begun, values_may_have_tags(line));
    if (reply == NULL || (reply != Py_None && !send_reply(connection, reply)))
        recover(connection);
    Py_XDECREF(reply);
    Py_XDECREF(begun); /* a destructor may block, too */
    Py_XDECREF(message);
    Py_XDECREF(line);
    relief_end_call();
}

/* --- Waiting ---------------------------------------------------------------------------------- */

/* It shows what calls have changed. */
static void wake_desktop(void)
{
    (void)ask(PYTHON_POKE, 0, NULL, 0);
}

/* Requests that are ready at a rewind are from before it, so one look at the mark serves them all. */
static void await_events(void)
{
    if (relief_rest())
        wake_desktop();
    PyThreadState *thread = PyEval_SaveThread();
    const int count = epoll_wait(poll_file, ready, ENTRANCE_EVENTS_MAX, -1);
    if (count < 0 && errno != EINTR)
        (void)usleep(ENTRANCE_SHORTAGE_US);
    PyEval_RestoreThread(thread);
    ready_next = 0;
    ready_count = Py_MAX(count, 0);
}

/* False: references may be in the table that a rewind has brought back. */
static bool catch_up(void)
{
    const long mark = prctl(WITHDRAWALS_CONTROL, (long)WITHDRAWALS_MARK, 0L, 0L, 0L);
    if (mark == withdrawals_mark)
        return true;
    PyObject *result = PyObject_CallNoArgs(hooks.catch_up);
    withdrawals_mark = result != NULL ? mark : withdrawals_mark;
    drop(result);
    return withdrawals_mark == mark;
}

static void lead(void)
{
    bool has_caught_up = false;
    while (relief_leads()) {
        PyObject *connection = NULL;
        if (PyList_GET_SIZE(hooks.granted) > 0) {
            connection = PyObject_CallOneArg(hooks.take_granted, native_thread);
            drop(Py_XNewRef(connection));
        } else if (ready_next < ready_count) {
            connection = take_event(ready[ready_next++].data.fd);
        } else {
            await_events();
            has_caught_up = false;
        }
        if (connection == NULL)
            continue;
        has_caught_up = has_caught_up || catch_up();
        if (has_caught_up && relief_prepare(hooks.start_thread))
            answer(connection);
        else
            drop(PyObject_CallOneArg(hooks.submit, connection));
        Py_DECREF(connection);
    }
}

static void after_fork(void)
{
    is_forked = true;
    relief_leave_in_child();
}

static bool install(PyObject *given)
{
#define TAKE(name) (hooks.name = PyObject_GetAttrString(given, #name)) != NULL &&
#define INTERN(name) (names.name = PyUnicode_InternFromString(#name)) != NULL &&
    return HOOKS(TAKE) NAMES(INTERN)(poll_file = PyObject_AsFileDescriptor(hooks.poll)) >= 0 &&
           pthread_atfork(NULL, NULL, after_fork) == 0;
}

PyObject *entrance_serve(PyObject *module, PyObject *given)
{
    (void)module;
    if (hooks.leave == NULL && !install(given))
        return PyErr_Occurred() ? NULL : PyErr_NoMemory();
    native_thread = PyLong_FromLong(gettid());
    for (bool is_new = true; !is_forked && relief_await_lead(is_new); is_new = false) {
        lead();
        drop(PyObject_CallNoArgs(hooks.leave));
        wake_desktop();
    }
    Py_CLEAR(native_thread);
    Py_RETURN_NONE;
}

PyObject *entrance_appear_as(PyObject *module, PyObject *user)
{
    (void)module;
    const long number = PyLong_AsLong(user);
    if (PyErr_Occurred())
        return NULL;
    if (syscall(SYS_setresuid, -1L, number, -1L) != 0) /* glibc's would change all threads */
        return PyErr_SetFromErrno(PyExc_OSError);
    (void)setfsuid(0);
    Py_RETURN_NONE;
}

#include "objects/python/deadlines.h"

#include <signal.h>
#include <stdbool.h>
#include <time.h>

#include "objects/python/ask.h"
#include "objects/python/interrupts.h"

#define SIGNAL_DUE 60
#define NS_PER_MS 1000000ll
#define NS_PER_S 1000000000ll

struct call {
    struct call *next;
    long number; /* of its thread, as sessions have it */
    pid_t thread;
    int timer; /* the kernel's number; -1: it has none */
    int64_t due_ns, span_ns;
    long resumed; /* the world's count when that was set */
    volatile sig_atomic_t is_over;
};

static struct call *calls; /* that run; the interpreter's lock guards the list */
static __thread struct call *volatile own;
static __thread bool was_early;

static void begin_span(struct call *call, int64_t span_ns)
{
    call->span_ns = span_ns;
    call->resumed = fact(PYTHON_FACT_RESUMED);
    call->due_ns = now_ns() + span_ns;
    const struct itimerspec times = {
        .it_value = {call->due_ns / NS_PER_S, call->due_ns % NS_PER_S}};
    (void)syscall(SYS_timer_settime, call->timer, TIMER_ABSTIME, &times, NULL);
}

static void on_due(int number)
{
    int before = errno;
    struct call *call = own;
    (void)number;
    if (call == NULL || call->timer < 0 || now_ns() < call->due_ns)
        return; /* it was meant for the one before */
    if (fact(PYTHON_FACT_RESUMED) != call->resumed) {
        begin_span(call, call->span_ns);
    } else {
        call->is_over = true;
        (void)raise(PYTHON_SIGNAL_END);
    }
    errno = before;
}

/* False: an exception is set. */
static bool limit(struct call *call, int64_t span_ns)
{
    struct sigevent event = {.sigev_notify = SIGEV_THREAD_ID, .sigev_signo = SIGNAL_DUE};
    const struct sigaction action = {.sa_handler = on_due};
    event._sigev_un._tid = call->thread;
    if (call->timer >= 0 && call->due_ns <= now_ns() + span_ns)
        return true;
    if (call->timer < 0 &&
        (sigaction(SIGNAL_DUE, &action, NULL) != 0 ||
         syscall(SYS_timer_create, CLOCK_MONOTONIC, &event, &call->timer) != 0)) {
        (void)PyErr_SetFromErrno(PyExc_OSError);
        return false;
    }
    begin_span(call, span_ns);
    return true;
}

/* In the place of the exception by which the call was ended. */
static void raise_timeout(int64_t took_ns)
{
    PyObject *type, *value, *traceback;
    PyErr_Fetch(&type, &value, &traceback);
    Py_XDECREF(type);
    Py_XDECREF(value);
    value = PyUnicode_FromFormat("it had not returned after %lld ms", took_ns / NS_PER_MS);
    PyErr_Restore(Py_NewRef(PyExc_TimeoutError), value, traceback);
}

static void leave(struct call *call)
{
    struct call **link = &calls;
    while (*link != call)
        link = &(*link)->next;
    *link = call->next;
    own = NULL;
    if (call->timer >= 0)
        (void)syscall(SYS_timer_delete, call->timer);
}

void deadlines_abandon(void)
{
    if (own != NULL)
        leave(own);
}

PyObject *deadlines_call(PyObject *module, PyObject *arguments)
{
    PyObject *function, *argument, *span;
    long long due_ms;
    if (!PyArg_ParseTuple(arguments, "OOOL", &function, &argument, &span, &due_ms))
        return NULL;
    int ms = 0;
    if (span != Py_None && !PyArg_Parse(span, "i", &ms))
        return NULL;
    if (own != NULL)
        return PyErr_Format(PyExc_RuntimeError, "such a call runs in this thread already");
    int64_t called_ns = now_ns(), due_ns = due_ms * NS_PER_MS;
    int64_t begun_ns = called_ns > due_ns ? called_ns : due_ns;
    struct call call = {
        .next = calls, .number = fact(PYTHON_FACT_THREAD), .thread = gettid(), .timer = -1};
    own = calls = &call;
    bool may_begin = span == Py_None || limit(&call, begun_ns - called_ns + ms * NS_PER_MS);
    if (due_ms != 0)
        was_early = now_ns() < due_ns;
    while (was_early && now_ns() < due_ns)
        continue;
    PyObject *result = may_begin ? PyObject_CallOneArg(function, argument) : NULL;
    leave(&call);
    if (call.is_over)
        Py_DECREF(interrupts_forget(module, NULL));
    if (call.is_over && result == NULL)
        raise_timeout(now_ns() - begun_ns);
    return result;
}

PyObject *deadlines_was_early(PyObject *module, PyObject *none)
{
    (void)module, (void)none;
    return PyBool_FromLong(was_early);
}

PyObject *deadlines_bring_forward(PyObject *module, PyObject *arguments)
{
    long number;
    int ms;
    (void)module;
    if (!PyArg_ParseTuple(arguments, "li", &number, &ms))
        return NULL;
    for (struct call *call = calls; call != NULL; call = call->next) {
        if (call->number == number && !limit(call, ms * NS_PER_MS))
            return NULL;
    }
    Py_RETURN_NONE;
}

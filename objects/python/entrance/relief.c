#include "objects/python/entrance/relief.h"

#include <stdatomic.h>
#include <sys/timerfd.h>

#include "objects/python/limits.h"

static const void *leader; /* its `own` */
static __thread char own;
static unsigned standing_by;
static int timer = -1;
static bool is_ticking;
static uint64_t hurried;       /* `steps` when a tick was last brought forward */
static _Atomic uint64_t steps; /* of all leaders; odd during a call */
static _Atomic uint64_t seen;  /* `steps` at the last tick */

static void set_timer(long first_ns)
{
    const struct itimerspec times = {{0, ENTRANCE_TICK_NS}, {0, first_ns}};
    is_ticking = first_ns != 0;
    seen = steps;
    (void)timerfd_settime(timer, 0, &times, NULL);
}

/* Without the GIL. Returns the step at which the leader stands still. */
static uint64_t await_standstill(void)
{
    for (;;) {
        uint64_t ticks;
        if (read(timer, &ticks, sizeof ticks) < 0 && errno != EINTR)
            (void)usleep(ENTRANCE_SHORTAGE_US); /* a program has closed it */
        const uint64_t now = steps;
        if (atomic_exchange(&seen, now) == now && now % 2 == 1)
            return now;
    }
}

bool relief_await_lead(bool is_new)
{
    if (leader != NULL) {
        if (!is_new && standing_by >= ENTRANCE_STANDING_BY_MAX)
            return false;
        standing_by += !is_new;
        uint64_t step;
        do {
            PyThreadState *thread = PyEval_SaveThread();
            step = await_standstill();
            PyEval_RestoreThread(thread);
        } while (step != steps);
        standing_by--;
        steps++;
    }
    leader = &own;
    return true;
}

bool relief_leads(void)
{
    return leader == &own;
}

void relief_leave_in_child(void)
{
    leader = NULL;
}

bool relief_prepare(PyObject *start)
{
    if (standing_by > 0)
        return true;
    if (timer < 0 && (timer = timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC)) < 0)
        return false;
    standing_by++;
    PyObject *result = PyObject_CallNoArgs(start);
    standing_by -= result == NULL;
    Py_XDECREF(result);
    PyErr_Clear();
    return standing_by > 0;
}

void relief_begin_call(void)
{
    if (!relief_leads())
        return;
    steps++;
    if (!is_ticking)
        set_timer(ENTRANCE_TICK_NS);
}

void relief_end_call(void)
{
    steps += relief_leads();
}

static bool is_in_call(void)
{
    return relief_leads() && steps % 2 == 1;
}

static void hurry(long first_ns)
{
    const int error = errno;
    hurried = steps;
    set_timer(first_ns);
    errno = error;
}

void relief_note_release(void)
{
    if (is_in_call() && hurried != steps)
        hurry(ENTRANCE_BLOCKED_NS);
}

bool relief_rest(void)
{
    const bool was_ticking = is_ticking;
    if (was_ticking)
        set_timer(0);
    return was_ticking;
}

PyObject *relief_ask(PyObject *module, PyObject *none)
{
    (void)module, (void)none;
    if (is_in_call())
        hurry(1);
    Py_RETURN_NONE;
}

PyObject *relief_tell_leads(PyObject *module, PyObject *none)
{
    (void)module, (void)none;
    return PyBool_FromLong(relief_leads());
}

#include "objects/python/version.h"

#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>

#include "objects/python/ask.h"
#include "objects/python/interrupts.h"
#include "objects/python/limits.h"

#define SIGNAL_SENT PYTHON_SIGNAL_WAKE /* also by `send`, with the number as its value */
#define AGAIN_NS 10000000              /* between two signals for a mark that was not seen */
#define SIGNAL_NUMBERS 64

static PyObject *handle;
static __thread _Atomic uint64_t marks; /* a bit for each number */
static __thread volatile sig_atomic_t is_ending, is_exposed;
static __thread bool is_told_exposed;        /* as the Linux layer knows it */
static __thread volatile sig_atomic_t timer; /* the kernel's number and one; 0: there is none */

/* Those that would end or stop the process when another one sends them. */
static const int harmful[] = {SIGHUP,  SIGINT,  SIGQUIT, SIGUSR1, SIGUSR2,   SIGALRM, SIGTERM,
                              SIGTSTP, SIGTTIN, SIGTTOU, SIGXCPU, SIGVTALRM, SIGPROF};

/* --- In handlers of signals, too -------------------------------------------------------------- */

static void signal_again(void)
{
    struct sigevent event = {.sigev_notify = SIGEV_THREAD_ID, .sigev_signo = SIGNAL_SENT};
    const struct itimerspec times = {{0, AGAIN_NS}, {0, AGAIN_NS}};
    int made;
    event._sigev_un._tid = gettid();
    if (timer != 0 || syscall(SYS_timer_create, CLOCK_MONOTONIC, &event, &made) != 0)
        return;
    timer = made + 1;
    (void)syscall(SYS_timer_settime, made, 0, &times, NULL);
}

void interrupts_look(void)
{
    if (is_exposed && (marks != 0 || is_ending)) {
        (void)PyErr_SetInterruptEx(SIGNAL_SENT);
        version_heed_pending();
    }
}

static void on_signal(int number, siginfo_t *info, void *context)
{
    int before = errno, meant = number == SIGNAL_SENT ? info->si_value.sival_int : SIGINT;
    (void)context;
    if (meant > 0 && meant < SIGNAL_NUMBERS)
        marks |= 1ull << meant;
    if (number == PYTHON_SIGNAL_END)
        is_ending = true;
    if (is_exposed && (marks != 0 || is_ending))
        signal_again();
    interrupts_look();
    errno = before;
}

static void on_harmful(int number)
{
    (void)number;
}

/* --- In the thread ---------------------------------------------------------------------------- */

static void signal_no_more(void)
{
    int made = timer - 1;
    timer = 0;
    if (made >= 0)
        (void)syscall(SYS_timer_delete, made);
}

/* CPython's handler of SIGNAL_SENT, in whichever thread looks first. */
static PyObject *take_marks(PyObject *module, PyObject *const *arguments, Py_ssize_t count)
{
    (void)module, (void)count;
    if (is_exposed && is_ending) {
        interrupts_look();
        PyErr_SetNone(PyExc_KeyboardInterrupt);
        return NULL;
    }
    while (is_exposed && marks != 0) {
        int number = __builtin_ctzll(marks);
        signal_no_more();
        marks &= ~(1ull << number);
        PyObject *result = PyObject_CallFunction(handle, "iO", number, arguments[1]);
        if (result == NULL) {
            interrupts_look();
            return NULL;
        }
        Py_DECREF(result);
    }
    Py_RETURN_NONE;
}

static void expose(bool on)
{
    is_exposed = on;
    if (!on)
        signal_no_more();
    else if (marks != 0 || is_ending)
        signal_again();
    (void)ask(PYTHON_EXPOSED, is_told_exposed = on, NULL, 0);
    interrupts_look();
}

void interrupts_shelter(void)
{
    expose(false);
}

/* A thread that is being ended runs no `finally` clause. */
static void release_imports(void)
{
    if (is_ending)
        version_release_imports();
}

PyObject *interrupts_run_method(PyObject *(*function)(void *), void *argument)
{
    marks = 0;
    is_ending = false;
    if (!is_told_exposed)
        expose(true);
    is_exposed = true;
    PyObject *result = function(argument);
    is_exposed = false;
    signal_no_more();
    release_imports();
    return result;
}

static PyObject *call(bool exposed, PyObject *const *arguments, Py_ssize_t count)
{
    if (count < 1)
        return PyErr_Format(PyExc_TypeError, "a function is called, with its arguments");
    bool before = is_exposed;
    expose(exposed);
    PyObject *result = PyObject_Vectorcall(arguments[0], arguments + 1, (size_t)count - 1, NULL);
    expose(before);
    if (exposed)
        release_imports();
    return result;
}

PyObject *interrupts_call_exposed(PyObject *module, PyObject *const *arguments, Py_ssize_t count)
{
    (void)module;
    return call(true, arguments, count);
}

PyObject *interrupts_call_sheltered(PyObject *module, PyObject *const *arguments, Py_ssize_t count)
{
    (void)module;
    return call(false, arguments, count);
}

PyObject *interrupts_forget(PyObject *module, PyObject *none)
{
    (void)module, (void)none;
    marks = 0;
    is_ending = false;
    Py_RETURN_NONE;
}

PyObject *interrupts_send(PyObject *module, PyObject *arguments)
{
    int thread;
    siginfo_t info = {.si_signo = SIGNAL_SENT, .si_code = SI_QUEUE};
    (void)module;
    if (!PyArg_ParseTuple(arguments, "ii", &thread, &info.si_value.sival_int))
        return NULL;
    if (syscall(SYS_rt_tgsigqueueinfo, getpid(), thread, SIGNAL_SENT, &info) != 0)
        return PyErr_SetFromErrno(PyExc_OSError);
    Py_RETURN_NONE;
}

/* --- Loops of C code --------------------------------------------------------------------------- */

static iternextfunc plain_step;
static unsigned steps; /* the interpreter's lock guards it */

/* Any code may run in an iterator's step, so other threads and interrupts can. */
static PyObject *step_in_range(PyObject *range)
{
    return ++steps % RANGE_STEPS_A_LOOK == 0 && PyErr_CheckSignals() != 0 ? NULL
                                                                          : plain_step(range);
}

/* --- The process ------------------------------------------------------------------------------ */

static void set_harmful(void (*handler)(int))
{
    const struct sigaction action = {.sa_handler = handler, .sa_flags = SA_RESTART};
    for (size_t i = 0; i < sizeof harmful / sizeof *harmful; i++)
        (void)sigaction(harmful[i], &action, NULL);
}

static __thread sigset_t blocked_before_fork;

/* A child may be sent one before its first step, when it still has our handler. */
static void before_fork(void)
{
    sigset_t waiting;
    (void)sigemptyset(&waiting);
    for (size_t i = 0; i < sizeof harmful / sizeof *harmful; i++)
        (void)sigaddset(&waiting, harmful[i]);
    (void)pthread_sigmask(SIG_BLOCK, &waiting, &blocked_before_fork);
}

static void let_harmful_in(void)
{
    (void)pthread_sigmask(SIG_SETMASK, &blocked_before_fork, NULL);
}

/* A child is a process like any other. */
static void after_fork(void)
{
    timer = 0;
    marks = 0;
    is_ending = false;
    set_harmful(SIG_DFL);
    let_harmful_in();
}

PyObject *interrupts_install(PyObject *module, PyObject *function)
{
    static PyMethodDef taking = {"take_marks", _PyCFunction_CAST(take_marks), METH_FASTCALL, NULL};
    static const int ours[] = {SIGNAL_SENT, PYTHON_SIGNAL_INTERRUPT, PYTHON_SIGNAL_END};
    struct sigaction action = {.sa_sigaction = on_signal, .sa_flags = SA_SIGINFO};
    PyObject *signals = PyImport_ImportModule("_signal");
    PyObject *result = signals == NULL ? NULL
                                       : PyObject_CallMethod(signals, "signal", "iN", SIGNAL_SENT,
                                                             PyCFunction_New(&taking, module));
    Py_XDECREF(signals);
    if (result == NULL)
        return NULL;
    handle = Py_NewRef(function);
    (void)sigfillset(&action.sa_mask);
    for (size_t i = 0; i < sizeof ours / sizeof *ours; i++)
        (void)sigaction(ours[i], &action, NULL);
    set_harmful(on_harmful);
    plain_step = PyRangeIter_Type.tp_iternext;
    PyRangeIter_Type.tp_iternext = step_in_range;
    (void)pthread_atfork(before_fork, let_harmful_in, after_fork);
    return result;
}

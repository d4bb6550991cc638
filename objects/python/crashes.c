#include "objects/python/version.h"

#include <link.h>
#include <setjmp.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <ucontext.h>

#include "objects/python/crashes.h"
#include "objects/python/deadlines.h"
#include "objects/python/garbage.h"
#include "objects/python/interrupts.h"
#include "objects/python/limits.h"
#include "objects/python/lock.h"
#include "objects/python/module.h"

#define PAGE_DOWN(address) ((address) & ~(uintptr_t)4095)

int __real_pthread_create(pthread_t *, const pthread_attr_t *, void *(*)(void *), void *);
int __wrap_pthread_create(pthread_t *, const pthread_attr_t *, void *(*)(void *), void *);

/* Of a thread that CPython starts. */
struct start {
    void *(*function)(void *);
    void *argument;
    size_t stack_bytes;
};

/* At the top of its stack. */
struct base {
    sigjmp_buf beginning;
    uintptr_t stack_end; /* the guard begins at most CRASH_STACK_SLACK_BYTES above this */
};

static const int fatal[] = {SIGSEGV, SIGBUS, SIGABRT, SIGILL, SIGFPE, SIGTRAP, SIGSYS};
static PyObject *recover_function;
static pid_t interpreter;
static uintptr_t libc_first, libc_end;

static __thread struct base *base; /* NULL: the first thread, or one that an extension started */
static __thread volatile sig_atomic_t caught, is_probing;
static __thread unsigned crashes_in_row;
static __thread _PyInterpreterFrame *abandoned; /* innermost first */

/* --- In the handler --------------------------------------------------------------------------- */

static _Noreturn void end_process(int number)
{
    (void)signal(number, SIG_DFL);
    (void)raise(number);
    _exit(EXIT_FAILURE);
}

/* A thread must not be abandoned in the midst of these. */
static bool holds_interpreter_state(void)
{
    return lock_is_changing_hands() || garbage_is_collecting_here();
}

static bool grant_stack(int number, const siginfo_t *info, const ucontext_t *context)
{
    const uintptr_t address = (uintptr_t)info->si_addr;
    const uintptr_t code = (uintptr_t)context->uc_mcontext.gregs[REG_RIP];
    if (number != SIGSEGV || info->si_code != SEGV_ACCERR || base == NULL)
        return false;
    const uintptr_t guard_end = PAGE_DOWN(base->stack_end + CRASH_STACK_SLACK_BYTES);
    return address < guard_end && address >= base->stack_end - CRASH_STACK_GRANT_BYTES &&
           ((code >= libc_first && code < libc_end) || holds_interpreter_state()) &&
           mprotect((void *)PAGE_DOWN(address), guard_end - PAGE_DOWN(address),
                    PROT_READ | PROT_WRITE) == 0;
}

/* If this thread holds the lock of malloc, the timer sends the signal again. */
static void probe_malloc(int number)
{
    struct sigevent event = {.sigev_notify = SIGEV_THREAD_ID, .sigev_signo = number};
    const struct itimerspec timeout = {.it_value.tv_sec = CRASH_PROBE_S};
    int timer;
    event._sigev_un._tid = gettid();
    if (syscall(SYS_timer_create, CLOCK_MONOTONIC, &event, &timer) != 0)
        end_process(number);
    (void)syscall(SYS_timer_settime, timer, 0, &timeout, NULL);
    void *volatile block = malloc(CRASH_PROBE_BYTES);
    free(block);
    (void)syscall(SYS_timer_delete, timer);
}

/* Afterwards the thread has the GIL, and nothing of the interpreter points into its C stack. */
static void leave_frames(void)
{
    (void)PyGILState_Ensure();
    _PyInterpreterFrame *innermost = version_take_frames(PyThreadState_Get()), **link = &innermost;
    while (*link != NULL)
        link = &(*link)->previous;
    *link = abandoned;
    abandoned = innermost;
    deadlines_abandon();
}

static void recover(void);

static void on_fatal(int number, siginfo_t *info, void *context)
{
    const int error = errno;
    const bool is_foreign = info->si_code <= 0 && info->si_pid != interpreter;
    if (is_probing || is_foreign || getpid() != interpreter || gettid() == interpreter)
        end_process(number);
    if (grant_stack(number, info, context)) {
        if (garbage_is_collecting_here())
            garbage_postpone();
        errno = error;
        return;
    }
    if (holds_interpreter_state() || ++crashes_in_row > CRASHES_IN_ROW_MAX)
        end_process(number);
    caught = number;
    is_probing = true;
    interrupts_shelter();
    probe_malloc(number);
    leave_frames();
    is_probing = false;
    if (base != NULL)
        siglongjmp(base->beginning, 1);
    recover();
    (void)syscall(SYS_exit, 0);
}

/* --- Recovery --------------------------------------------------------------------------------- */

/* NULL: an exception is set. */
static PyObject *list_frames(void)
{
    PyObject *frames = PyList_New(0);
    for (_PyInterpreterFrame *frame = abandoned;
         frames != NULL && frame != NULL && PyList_GET_SIZE(frames) < CRASH_FRAMES_MAX;
         frame = frame->previous) {
        if (_PyFrame_IsIncomplete(frame))
            continue;
        PyCodeObject *code = version_code_of(frame);
        const int offset = _PyInterpreterFrame_LASTI(frame) * (int)sizeof(_Py_CODEUNIT);
        PyObject *one = Py_BuildValue("Oi", code, PyCode_Addr2Line(code, offset));
        if (one == NULL || PyList_Append(frames, one) != 0)
            Py_CLEAR(frames);
        Py_XDECREF(one);
    }
    return frames;
}

/* The values of an instruction under way are not counted in `stacktop`, so they stay allocated. A
 * generator keeps its frame, and counts as running for ever. */
PyObject *crashes_release_frames(PyObject *module, PyObject *none)
{
    (void)module, (void)none;
    while (abandoned != NULL) {
        _PyInterpreterFrame *frame = abandoned;
        abandoned = frame->previous;
        frame->previous = NULL;
        if (frame->owner != FRAME_OWNED_BY_THREAD)
            continue;
        if (frame->stacktop < 0)
            frame->stacktop = version_code_of(frame)->co_nlocalsplus;
        version_clear_frame(frame);
    }
    Py_RETURN_NONE;
}

PyObject *crashes_forget(PyObject *module, PyObject *none)
{
    (void)module, (void)none;
    crashes_in_row = 0;
    Py_RETURN_NONE;
}

/* Returns without the GIL, and without a thread state. */
static void recover(void)
{
    PyThreadState *thread = PyThreadState_Get();
    PyErr_Clear();
    PyEval_SetTrace(NULL, NULL);
    PyEval_SetProfile(NULL, NULL);
    version_release_imports();
    module_abandon_print();
    PyObject *result = PyObject_CallFunction(recover_function, "iN", (int)caught, list_frames());
    if (result == NULL || abandoned != NULL)
        end_process(caught);
    Py_DECREF(result);
    thread->interp->threads.count -= base != NULL;
    PyThreadState_Clear(thread);
    PyThreadState_DeleteCurrent();
}

/* --- Threads ---------------------------------------------------------------------------------- */

/* A prompt lives on, and would keep all the pages of an overflow. */
static __attribute__((noinline)) void release_stack(void)
{
    const uintptr_t first = PAGE_DOWN(base->stack_end + CRASH_STACK_SLACK_BYTES);
    const uintptr_t end = PAGE_DOWN((uintptr_t)__builtin_frame_address(0) - 4096);
    if (first < end)
        (void)madvise((void *)first, end - first, MADV_DONTNEED);
}

static void *run_thread(void *argument)
{
    char handler_stack[CRASH_HANDLER_STACK_BYTES]; /* takes no memory until it is used */
    const stack_t alternate = {.ss_sp = handler_stack, .ss_size = sizeof handler_stack};
    const struct start start = *(struct start *)argument;
    struct base own = {.stack_end = (uintptr_t)__builtin_frame_address(0) - start.stack_bytes};
    free(argument);
    (void)sigaltstack(&alternate, NULL);
    version_note_stack(start.stack_bytes - CRASH_HANDLER_STACK_BYTES);
    base = &own;
    if (sigsetjmp(own.beginning, true) == 0) {
        (void)start.function(start.argument);
    } else {
        release_stack();
        recover();
        (void)pthread_detach(pthread_self()); /* CPython will not join it */
    }
    base = NULL;
    return NULL;
}

int __wrap_pthread_create(pthread_t *thread, const pthread_attr_t *attributes,
                          void *(*function)(void *), void *argument)
{
    if (recover_function == NULL || attributes == NULL)
        return __real_pthread_create(thread, attributes, function, argument);
    pthread_attr_t larger = *attributes;
    struct start *start = malloc(sizeof *start);
    if (start == NULL)
        return EAGAIN;
    *start = (struct start){.function = function, .argument = argument};
    (void)pthread_attr_getstacksize(&larger, &start->stack_bytes);
    start->stack_bytes += CRASH_HANDLER_STACK_BYTES;
    (void)pthread_attr_setstacksize(&larger, start->stack_bytes);
    (void)pthread_attr_setguardsize(&larger, CRASH_STACK_GUARD_BYTES);
    const int error = __real_pthread_create(thread, &larger, run_thread, start);
    if (error != 0)
        free(start);
    return error;
}

static int find_libc(struct dl_phdr_info *library, size_t bytes, void *none)
{
    (void)bytes, (void)none;
    for (int i = 0; i < library->dlpi_phnum && strstr(library->dlpi_name, "/libc.so") != NULL;
         i++) {
        const Elf64_Phdr *part = &library->dlpi_phdr[i];
        if (part->p_type == PT_LOAD && (part->p_flags & PF_X) != 0) {
            libc_first = library->dlpi_addr + part->p_vaddr;
            libc_end = libc_first + part->p_memsz;
        }
    }
    return 0;
}

PyObject *crashes_contain(PyObject *module, PyObject *function)
{
    const struct sigaction action = {.sa_sigaction = on_fatal,
                                     .sa_flags = SA_SIGINFO | SA_ONSTACK | SA_NODEFER};
    (void)module;
    Py_XSETREF(recover_function, Py_NewRef(function));
    interpreter = getpid();
    (void)dl_iterate_phdr(find_libc, NULL);
    for (size_t i = 0; i < sizeof fatal / sizeof *fatal; i++)
        (void)sigaction(fatal[i], &action, NULL);
    Py_RETURN_NONE;
}

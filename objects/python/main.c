/* The world's interpreter. With PYTHON_SERVES it serves all sessions; else it acts as `python3`.
 *
 * The linker (--wrap, cpython.mk) redirects a few of CPython's calls here, and to version.c,
 * lock.c, sources.c, entropy.c and crashes.c. CPython is otherwise unchanged. */
#include "objects/python/version.h"

#include <malloc.h>
#include <sys/prctl.h>

#include "objects/python/ahead.h"
#include "objects/python/contexts.h"
#include "objects/python/entrance/relief.h"
#include "objects/python/interrupts.h"
#include "objects/python/lock.h"
#include "objects/python/module.h"
#include "objects/world/python/requests.h"

#define HEAP_STEP_BYTES (64 << 10)  /* by which malloc grows: little, when memory is short */
#define OWN_PAGES_BYTES (256 << 10) /* from which a block has pages of its own, to give back */

void __real_PyEval_AcquireThread(PyThreadState *thread);
void __wrap_PyEval_AcquireThread(PyThreadState *thread);
void __real_PyEval_RestoreThread(PyThreadState *thread);
void __wrap_PyEval_RestoreThread(PyThreadState *thread);
int __real_PyErr_CheckSignals(void);
int __wrap_PyErr_CheckSignals(void);

static bool serves;

static void on_gil_taken(PyThreadState *thread)
{
    int error = errno;
    _PyRuntime.main_thread = thread->thread_id;
    lock_note_taken();
    contexts_load();
    interrupts_look();
    errno = error;
}

/* Who has waited for something asks for the lock at once. CPython lets it wait a turn first, at each
 * call of the system: an answer would take twenty turns of each session that computes. */
void __wrap_PyEval_RestoreThread(PyThreadState *thread)
{
    lock_note_return();
    __real_PyEval_RestoreThread(thread);
}

void __wrap_PyEval_AcquireThread(PyThreadState *thread)
{
    lock_note_return();
    __real_PyEval_AcquireThread(thread);
}

/* Any code may run where C code checks for signals, so it is safe to yield the GIL there: during a
 * regular expression match, for example, or a power of large numbers. */
int __wrap_PyErr_CheckSignals(void)
{
    if (serves && version_is_asked())
        __real_PyEval_RestoreThread(PyEval_SaveThread());
    return __real_PyErr_CheckSignals();
}

/* As Py_BytesMain, which would look for the library above the link that the program was called by. */
static int run(int count, char **arguments)
{
    PyConfig config;
    PyConfig_InitPythonConfig(&config);
    PyStatus status = PyConfig_SetBytesArgv(&config, count, arguments);
    if (!PyStatus_Exception(status))
        status = PyConfig_SetBytesString(&config, &config.home, PYTHON_PLACE);
    if (!PyStatus_Exception(status))
        status = Py_InitializeFromConfig(&config);
    PyConfig_Clear(&config);
    if (PyStatus_Exception(status))
        Py_ExitStatusException(status);
    return Py_RunMain();
}

int main(int count, char **arguments)
{
    /* What a system says of its own Python, as PYTHONHOME, is not meant for this one. */
    static char options[] = "-IXutf8", command[] = "-cimport _sessions.jobs as jobs; jobs.serve()";
    char *serving[] = {arguments[0], options, command};
    if (PyImport_AppendInittab("_world", module_make) != 0)
        return EXIT_FAILURE;
    if (count != 2 || strcmp(arguments[1], PYTHON_SERVES) != 0)
        return run(count, arguments);
    serves = true;
    version_watch_gil(on_gil_taken, relief_note_release);
    lock_install();
    (void)prctl(PR_SET_NAME, "eidolon"); /* `killall python3` is not meant for it */
    (void)mallopt(M_ARENA_MAX, 1);       /* others grow by mprotect, which promises nothing */
    (void)mallopt(M_TOP_PAD, HEAP_STEP_BYTES);
    (void)mallopt(M_MMAP_THRESHOLD, OWN_PAGES_BYTES);
    ahead_begin();
    return run(sizeof serving / sizeof *serving, serving);
}

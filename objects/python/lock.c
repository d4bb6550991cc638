/* The linker redirects CPython's calls on the GIL's two condition variables here (cpython.mk). The
 * GIL's mutex guards the queue. No system call is made under it: the holder could be preempted
 * there, and a control loop would wait for its next time slice. */
#include "objects/python/version.h"

#include <limits.h>
#include <linux/futex.h>
#include <signal.h>
#include <stdatomic.h>

#include "objects/python/ask.h"
#include "objects/python/limits.h"
#include "objects/python/lock.h"

int __real_pthread_cond_timedwait(pthread_cond_t *, pthread_mutex_t *, const struct timespec *);
int __wrap_pthread_cond_timedwait(pthread_cond_t *, pthread_mutex_t *, const struct timespec *);
int __real_pthread_cond_wait(pthread_cond_t *, pthread_mutex_t *);
int __wrap_pthread_cond_wait(pthread_cond_t *, pthread_mutex_t *);
int __real_pthread_cond_signal(pthread_cond_t *);
int __wrap_pthread_cond_signal(pthread_cond_t *);
void __real__PyThread_cond_after(long long us, struct timespec *until);
void __wrap__PyThread_cond_after(long long us, struct timespec *until);

enum rank { RANK_FIRST, RANK_RETURNS, RANK_COMPUTES };

struct waiter {
    struct waiter *next;
    enum rank rank;
    pid_t thread;
    _Atomic uint32_t is_woken;
};

static bool is_installed;
static struct waiter *head;
static unsigned passes;           /* of rank 3 by rank 2, since one of rank 3 had the lock */
static _Atomic uint32_t takes;    /* of the lock. Wraps */
static _Atomic bool has_sleepers; /* who gave it up on request, and wait for the next take */
static _Atomic unsigned first_count;
static pthread_key_t first_key; /* its destructor detects a priority thread's exit */
static __thread struct waiter own;
static __thread bool comes_first, was_asked, has_waited;
static __thread volatile sig_atomic_t is_to_stand;

static void sleep_while(_Atomic uint32_t *word, uint32_t value, const struct timespec *until)
{
    (void)syscall(SYS_futex, word, FUTEX_WAIT_BITSET_PRIVATE, value, until, NULL,
                  FUTEX_BITSET_MATCH_ANY);
}

static void wake(_Atomic uint32_t *word)
{
    (void)syscall(SYS_futex, word, FUTEX_WAKE_PRIVATE, INT_MAX, NULL, NULL, 0);
}

/* --- The queue -------------------------------------------------------------------------------- */

static void enter(void)
{
    struct waiter **link = &head;
    own.rank = comes_first ? RANK_FIRST : was_asked ? RANK_COMPUTES : RANK_RETURNS;
    while (*link != NULL && (*link)->rank <= own.rank)
        link = &(*link)->next;
    if (own.rank == RANK_RETURNS && *link != NULL && ++passes > LOCK_PASSES_MAX) {
        (*link)->rank = RANK_RETURNS;
        link = &(*link)->next;
        passes = 0;
    }
    own.next = *link;
    *link = &own;
}

/* Under the mutex, which it gives up meanwhile. `hurries`: it runs before other processes. */
static void wake_head(bool hurries)
{
    if (head == NULL)
        return;
    _Atomic uint32_t *word = &head->is_woken;
    pid_t thread = head->thread;
    bool sleeps = atomic_exchange(word, true) == 0;
    if (!sleeps && !hurries)
        return;
    (void)pthread_mutex_unlock(&VERSION_GIL->mutex);
    if (sleeps)
        wake(word);
    if (hurries)
        (void)ask(PYTHON_RUN_NEXT, (uint64_t)thread, NULL, 0);
    (void)pthread_mutex_lock(&VERSION_GIL->mutex);
}

static bool has_come(const struct timespec *time)
{
    struct timespec now;
    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec != time->tv_sec ? now.tv_sec > time->tv_sec : now.tv_nsec >= time->tv_nsec;
}

static struct timespec after_turn(void)
{
    struct timespec time;
    (void)clock_gettime(CLOCK_MONOTONIC, &time);
    long ns = time.tv_nsec + LOCK_TURN_NS;
    return (struct timespec){time.tv_sec + ns / 1000000000, ns % 1000000000};
}

/* Returns the holder's thread. */
static pid_t ask_holder(void)
{
    PyThreadState *holder = version_holder();
    version_ask_holder(holder);
    return (pid_t)holder->native_thread_id;
}

/* Returns under the mutex, when the lock is free and the caller's. The head asks again after each turn:
 * CPython may overwrite a request. */
static void wait_for_lock(void)
{
    struct timespec until = {0, 0};
    bool was_head = false, asks = !was_asked;
    pid_t hurried = 0;
    const PyThreadState *self = PyGILState_GetThisThreadState();
    own.thread = self == NULL ? 0 : (pid_t)self->native_thread_id;
    has_waited = true;
    enter();
    while (head != &own || version_holder() != NULL) {
        bool is_head = head == &own;
        pid_t holder = is_head && asks ? ask_holder() : 0;
        own.is_woken = false;
        (void)pthread_mutex_unlock(&VERSION_GIL->mutex);
        if (comes_first && holder != 0 && holder != hurried)
            (void)ask(PYTHON_RUN_NEXT, (uint64_t)(hurried = holder), NULL, 0);
        if (is_head && (asks || !was_head))
            until = after_turn();
        was_head = was_head || is_head;
        sleep_while(&own.is_woken, false, is_head ? &until : NULL);
        asks = asks || (was_head && has_come(&until));
        (void)pthread_mutex_lock(&VERSION_GIL->mutex);
    }
    head = own.next;
    passes = own.rank == RANK_COMPUTES ? 0 : passes;
}

/* --- In the place of CPython's ---------------------------------------------------------------- */

/* It would read the clock under the mutex, for a time that nobody heeds. */
void __wrap__PyThread_cond_after(long long us, struct timespec *until)
{
    if (!is_installed)
        __real__PyThread_cond_after(us, until);
}

int __wrap_pthread_cond_timedwait(pthread_cond_t *condition, pthread_mutex_t *mutex,
                                  const struct timespec *until)
{
    if (!is_installed || condition != &VERSION_GIL->cond)
        return __real_pthread_cond_timedwait(condition, mutex, until);
    wait_for_lock();
    return 0;
}

/* Who was asked for the lock does not take it back before another one has had it. */
int __wrap_pthread_cond_wait(pthread_cond_t *condition, pthread_mutex_t *mutex)
{
    if (!is_installed || condition != &VERSION_GIL->switch_cond)
        return __real_pthread_cond_wait(condition, mutex);
    uint32_t before = takes;
    has_sleepers = true;
    (void)pthread_mutex_unlock(mutex);
    while (takes == before)
        sleep_while(&takes, before, NULL);
    return pthread_mutex_lock(mutex);
}

int __wrap_pthread_cond_signal(pthread_cond_t *condition)
{
    if (is_installed && condition == &VERSION_GIL->switch_cond) {
        takes++;
    } else if (is_installed && condition == &VERSION_GIL->cond) {
        was_asked = version_is_asked();
        wake_head(comes_first && was_asked);
    } else {
        return __real_pthread_cond_signal(condition);
    }
    return 0;
}

static bool is_holder(void)
{
    const PyThreadState *holder = version_holder();
    return holder != NULL && holder == PyGILState_GetThisThreadState();
}

bool lock_is_changing_hands(void)
{
    return has_waited || (is_holder() && !PyGILState_Check()) ||
           VERSION_GIL->mutex.__data.__owner == gettid() ||
           VERSION_GIL->switch_mutex.__data.__owner == gettid();
}

void lock_note_return(void)
{
    was_asked = false;
}

void lock_note_taken(void)
{
    if (!is_installed)
        return;
    if (has_sleepers && atomic_exchange(&has_sleepers, false))
        wake(&takes);
    if (has_waited) { /* the queue has another head now */
        has_waited = false;
        (void)pthread_mutex_lock(&VERSION_GIL->mutex);
        wake_head(false);
        (void)pthread_mutex_unlock(&VERSION_GIL->mutex);
    }
    if (is_to_stand)
        (void)PyEval_SaveThread();
    while (is_to_stand)
        (void)pause();
}

/* If it has the lock it gives that up at its next step. */
static void on_stand(int number)
{
    (void)number;
    is_to_stand = true;
    if (is_holder())
        (void)ask_holder();
}

/* --- Threads that come first ------------------------------------------------------------------ */

static void count_end(void *value)
{
    (void)value;
    first_count--;
}

PyObject *lock_come_first(PyObject *module, PyObject *none)
{
    (void)module, (void)none;
    if (ask(PYTHON_FIRST, 0, NULL, 0) != 0)
        return PyErr_SetFromErrno(PyExc_OSError);
    if (is_installed && !comes_first && pthread_setspecific(first_key, &own) == 0)
        first_count++;
    comes_first = true;
    Py_RETURN_NONE;
}

bool lock_has_first(void)
{
    return is_installed && first_count > 0;
}

bool lock_is_wanted(void)
{
    return lock_has_first() || (is_installed && head != NULL);
}

static void after_fork(void)
{
    is_installed = false;
}

void lock_install(void)
{
    const struct sigaction action = {.sa_handler = on_stand, .sa_flags = SA_RESTART};
    (void)sigaction(PYTHON_SIGNAL_STAND, &action, NULL);
    is_installed = pthread_key_create(&first_key, count_end) == 0 &&
                   pthread_atfork(NULL, NULL, after_fork) == 0;
}

#include "objects/python/version.h"

#include "objects/python/limits.h"
#include "objects/python/module.h"

static void (*on_taken)(PyThreadState *);
static void (*on_leaving)(void);

static void reset_thread(PyThreadState *thread)
{
    thread->exc_info = &thread->exc_state;
    thread->recursion_headroom = thread->tracing = 0;
}

#if PY_MINOR_VERSION == 11 /* ------------------------------------------------------------------- */

PyThreadState *__real__PyThreadState_Swap(struct _gilstate_runtime_state *lock, PyThreadState *to);
PyThreadState *__wrap__PyThreadState_Swap(struct _gilstate_runtime_state *lock, PyThreadState *to);

PyThreadState *__wrap__PyThreadState_Swap(struct _gilstate_runtime_state *lock, PyThreadState *to)
{
    PyThreadState *before = __real__PyThreadState_Swap(lock, to);
    if (to != NULL && on_taken != NULL)
        on_taken(to);
    else if (on_leaving != NULL)
        on_leaving();
    return before;
}

void version_watch_gil(void (*taken)(PyThreadState *), void (*leaving)(void))
{
    on_taken = taken;
    on_leaving = leaving;
}

PyThreadState *version_holder(void)
{
    return _Py_atomic_load_relaxed(&VERSION_GIL->locked) == 1
               ? (PyThreadState *)_Py_atomic_load_relaxed(&VERSION_GIL->last_holder)
               : NULL;
}

void version_ask_holder(PyThreadState *holder)
{
    _Py_atomic_store(&holder->interp->ceval.gil_drop_request, 1);
    _Py_atomic_store_relaxed(&holder->interp->ceval.eval_breaker, 1);
}

bool version_is_asked(void)
{
    return _Py_atomic_load_relaxed(&PyInterpreterState_Main()->ceval.gil_drop_request) != 0;
}

/* All threads share the flags. */
void version_heed_pending(void)
{
}

/* The recursion limit counts C's levels, too. */
void version_note_stack(size_t bytes)
{
    (void)bytes;
}

PyObject *version_follow_limit(PyObject *module, PyObject *none)
{
    (void)module, (void)none;
    Py_RETURN_NONE;
}

void version_release_imports(void)
{
    while (_PyImport_ReleaseLock() > 0) {
    }
}

_PyInterpreterFrame *version_take_frames(PyThreadState *thread)
{
    _PyInterpreterFrame *innermost = thread->cframe->current_frame;
    reset_thread(thread);
    thread->cframe = &thread->root_cframe;
    thread->root_cframe.current_frame = NULL;
    thread->root_cframe.use_tracing = 0;
    thread->recursion_remaining = thread->recursion_limit;
    thread->trash_delete_nesting = 0;
    return innermost;
}

PyCodeObject *version_code_of(_PyInterpreterFrame *frame)
{
    return frame->f_code;
}

void version_clear_frame(_PyInterpreterFrame *frame)
{
    _PyFrame_Clear(frame);
}

/* They are dicts. */
void version_rehash(void)
{
}

#else /* 3.13 ----------------------------------------------------------------------------------- */

void __real__PyEval_AcquireLock(PyThreadState *thread);
void __wrap__PyEval_AcquireLock(PyThreadState *thread);
void __real__PyEval_ReleaseLock(PyInterpreterState *interpreter, PyThreadState *thread, int last);
void __wrap__PyEval_ReleaseLock(PyInterpreterState *interpreter, PyThreadState *thread, int last);

static __thread int c_levels_max = Py_C_RECURSION_LIMIT;
static __thread bool has_new_levels;

void version_note_stack(size_t bytes)
{
    has_new_levels = bytes / STACK_BYTES_A_LEVEL > Py_C_RECURSION_LIMIT;
    if (has_new_levels)
        c_levels_max = (int)Py_MIN(bytes / STACK_BYTES_A_LEVEL, INT_MAX);
}

PyObject *version_follow_limit(PyObject *module, PyObject *none)
{
    PyThreadState *thread = PyThreadState_Get();
    (void)module, (void)none;
    thread->c_recursion_remaining = thread->py_recursion_remaining;
    Py_RETURN_NONE;
}

void __wrap__PyEval_AcquireLock(PyThreadState *thread)
{
    __real__PyEval_AcquireLock(thread);
    if (on_taken == NULL)
        return;
    if (has_new_levels)
        thread->c_recursion_remaining = c_levels_max;
    has_new_levels = false;
    _Py_tss_tstate = thread; /* as the caller is about to do */
    on_taken(thread);
    version_heed_pending();
}

void __wrap__PyEval_ReleaseLock(PyInterpreterState *interpreter, PyThreadState *thread, int last)
{
    if (on_leaving != NULL)
        on_leaving();
    __real__PyEval_ReleaseLock(interpreter, thread, last);
}

/* Else a child's signals would flag a thread that it does not have. */
static void become_main(void)
{
    PyThreadState *own = PyGILState_GetThisThreadState();
    if (own != NULL)
        _PyRuntime.main_tstate = own;
}

void version_watch_gil(void (*taken)(PyThreadState *), void (*leaving)(void))
{
    on_taken = taken;
    on_leaving = leaving;
    (void)pthread_atfork(NULL, NULL, become_main);
}

static PyThreadState *last_holder(void)
{
    return _Py_atomic_load_ptr_relaxed(&VERSION_GIL->last_holder);
}

PyThreadState *version_holder(void)
{
    return _Py_atomic_load_int_relaxed(&VERSION_GIL->locked) == 1 ? last_holder() : NULL;
}

void version_ask_holder(PyThreadState *holder)
{
    _Py_set_eval_breaker_bit(holder, _PY_GIL_DROP_REQUEST_BIT);
}

bool version_is_asked(void)
{
    return _Py_eval_breaker_bit_is_set(last_holder(), _PY_GIL_DROP_REQUEST_BIT);
}

/* CPython flags only its first thread. A thread without the GIL gets here when it takes that. */
void version_heed_pending(void)
{
    PyThreadState *own = _Py_tss_tstate;
    if (own != NULL && _Py_atomic_load_int_relaxed(&_PyRuntime.signals.is_tripped))
        _Py_set_eval_breaker_bit(own, _PY_SIGNALS_PENDING_BIT);
    if (own != NULL && _PyRuntime.ceval.pending_mainthread.npending != 0)
        _Py_set_eval_breaker_bit(own, _PY_CALLS_TO_DO_BIT);
}

void version_release_imports(void)
{
    _PyRecursiveMutex *lock = &PyInterpreterState_Main()->imports.lock;
    while (_PyRecursiveMutex_IsLockedByCurrentThread(lock))
        _PyRecursiveMutex_Unlock(lock);
}

_PyInterpreterFrame *version_take_frames(PyThreadState *thread)
{
    _PyInterpreterFrame *innermost = thread->current_frame;
    for (_PyInterpreterFrame **link = &innermost; *link != NULL;) {
        if ((*link)->owner == FRAME_OWNED_BY_CSTACK)
            *link = (*link)->previous;
        else
            link = &(*link)->previous;
    }
    reset_thread(thread);
    thread->current_frame = NULL;
    thread->py_recursion_remaining = thread->py_recursion_limit;
    thread->c_recursion_remaining = c_levels_max;
    thread->what_event = -1;
    return innermost;
}

PyCodeObject *version_code_of(_PyInterpreterFrame *frame)
{
    return _PyFrame_GetCode(frame);
}

void version_clear_frame(_PyInterpreterFrame *frame)
{
    _PyFrame_ClearExceptCode(frame);
    Py_DECREF(frame->f_executable);
}

static void move_first(_Py_slist_t *from, _Py_slist_t *to)
{
    _Py_slist_item_t *item = from->head;
    from->head = item->next;
    item->next = to->head;
    to->head = item;
}

static void rehash(_Py_hashtable_t *table)
{
    _Py_slist_t all = {NULL};
    for (size_t i = 0; i < table->nbuckets; i++) {
        while (table->buckets[i].head != NULL)
            move_first(&table->buckets[i], &all);
    }
    while (all.head != NULL) {
        _Py_hashtable_entry_t *entry = (_Py_hashtable_entry_t *)all.head;
        entry->key_hash = table->hash_func(entry->key);
        move_first(&all, &table->buckets[entry->key_hash & (table->nbuckets - 1)]);
    }
}

void version_rehash(void)
{
    rehash(_PyRuntime.cached_objects.interned_strings);
    rehash(_PyRuntime.imports.extensions.hashtable);
}

#endif

#include "objects/python/version.h"

#include "objects/python/ask.h"
#include "objects/python/garbage.h"
#include "objects/python/limits.h"
#include "objects/python/lock.h"

#define STATE (&PyInterpreterState_Main()->gc)
#define IN_SLICE ((uintptr_t)_PyGC_PREV_MASK_COLLECTING) /* while it is put together */

enum { NEW, YOUNG, OLD };

static PyObject *collect;    /* gc.collect */
static Py_ssize_t owed;      /* old objects that slices are to begin with */
static Py_ssize_t grown_old; /* since the last whole collection */
static PyGC_Head slice;
static Py_ssize_t slice_weight;
static bool is_slicing, is_whole_due, has_callers;
static volatile bool is_postponed;
static pid_t collector;     /* the thread between the callbacks of a collection; 0: none */
static long room_before;    /* the most that was free since the last whole collection */
static size_t unseen_bytes; /* allocated since the last look at that */
static int64_t calm_until;  /* so long refusals cause no whole collection */
static PyMemAllocatorEx blocks;
static PyObjectArenaAllocator arenas;

/* --- CPython's lists -------------------------------------------------------------------------- */

static PyGC_Head *list_of(int generation)
{
    return &STATE->generations[generation].head;
}

static void link_up(PyGC_Head *before, PyGC_Head *behind)
{
    before->_gc_next = (uintptr_t)behind;
    behind->_gc_prev = (behind->_gc_prev & ~_PyGC_PREV_MASK) | (uintptr_t)before;
}

/* From `first` to `last`, to the end of `list`. */
static void move(PyGC_Head *first, PyGC_Head *last, PyGC_Head *list)
{
    link_up(_PyGCHead_PREV(first), _PyGCHead_NEXT(last));
    link_up(_PyGCHead_PREV(list), first);
    link_up(last, list);
}

static void move_all(PyGC_Head *from, PyGC_Head *list)
{
    if (_PyGCHead_NEXT(from) != from)
        move(_PyGCHead_NEXT(from), _PyGCHead_PREV(from), list);
}

/* --- Slices ----------------------------------------------------------------------------------- */

/* What it costs to look at it. */
static Py_ssize_t weight_of(PyObject *object)
{
    Py_ssize_t entries = 0;
    if (PyDict_Check(object))
        entries = PyDict_GET_SIZE(object);
    else if (PyAnySet_Check(object))
        entries = PySet_GET_SIZE(object);
    else if (PyList_Check(object) || PyTuple_Check(object) ||
             strcmp(Py_TYPE(object)->tp_name, "collections.deque") == 0)
        entries = Py_SIZE(object);
    return 1 + entries / SLICE_ENTRIES_A_WEIGHT;
}

/* Whether a whole collection is short. */
static bool is_heap_small(void)
{
    Py_ssize_t weight = 0;
    PyGC_Head *old = list_of(OLD), *head = _PyGCHead_NEXT(old);
    for (; head != old && weight < WHOLE_WEIGHT_MAX; head = _PyGCHead_NEXT(head))
        weight += weight_of((PyObject *)(head + 1));
    return weight < WHOLE_WEIGHT_MAX;
}

/* False: it is too large. */
static bool take(PyGC_Head *head, Py_ssize_t weight_max)
{
    Py_ssize_t weight = weight_of((PyObject *)(head + 1));
    if (weight > weight_max)
        return false;
    slice_weight += weight;
    move(head, head, &slice);
    head->_gc_prev |= IN_SLICE;
    return true;
}

static bool is_outside(PyObject *object)
{
    return PyObject_GC_IsTracked(object) && (_Py_AS_GC(object)->_gc_prev & IN_SLICE) == 0;
}

/* What has no other holder ends with the slice, so it is no part of what is served. */
static int follow_owned(PyObject *object, void *limit)
{
    if (is_outside(object) && Py_REFCNT(object) == 1)
        (void)take(_Py_AS_GC(object), *(Py_ssize_t *)limit - slice_weight);
    return slice_weight >= *(Py_ssize_t *)limit;
}

static int follow_any(PyObject *object, void *limit)
{
    if (is_outside(object))
        (void)take(_Py_AS_GC(object), SLICE_WEIGHT_MAX / 2);
    return slice_weight >= *(Py_ssize_t *)limit;
}

static int follow_all(PyObject *object, void *limit)
{
    return PyModule_Check(object) ? 0 : follow_any(object, limit);
}

/* Classes and functions lead to everything, as modules do. */
static int follow_data(PyObject *object, void *limit)
{
    return PyType_Check(object) || PyFunction_Check(object) ? 0 : follow_all(object, limit);
}

static void begin_slice(void)
{
    link_up(&slice, &slice);
    slice_weight = 0;
}

static void extend_slice(visitproc follow, Py_ssize_t limit)
{
    for (PyGC_Head *head = _PyGCHead_NEXT(&slice); head != &slice && slice_weight < limit;
         head = _PyGCHead_NEXT(head)) {
        PyObject *object = (PyObject *)(head + 1);
        (void)Py_TYPE(object)->tp_traverse(object, follow, &limit);
    }
}

static void end_slice(void)
{
    for (PyGC_Head *head = _PyGCHead_NEXT(&slice); head != &slice; head = _PyGCHead_NEXT(head))
        head->_gc_prev &= ~IN_SLICE;
}

static void cut_oldest(void)
{
    PyGC_Head *old = list_of(OLD);
    begin_slice();
    while (slice_weight < SLICE_WEIGHT_MAX / 2 && _PyGCHead_NEXT(old) != old) {
        PyGC_Head *head = _PyGCHead_NEXT(old);
        owed--;
        if (!take(head, SLICE_WEIGHT_MAX / 2)) {
            move(head, head, old);
            slice_weight++;
        }
    }
    owed = _PyGCHead_NEXT(old) == old ? 0 : owed;
    extend_slice(follow_data, SLICE_WEIGHT_MAX);
    end_slice();
}

/* A session's other garbage is most likely among these. */
static void take_newest(Py_ssize_t limit)
{
    PyGC_Head *old = list_of(OLD), *behind = old;
    while (slice_weight < limit && _PyGCHead_PREV(behind) != old) {
        if (!take(_PyGCHead_PREV(behind), SLICE_WEIGHT_MAX / 2)) {
            behind = _PyGCHead_PREV(behind);
            slice_weight++;
        }
    }
}

static void cut_around(PyObject *objects)
{
    begin_slice();
    (void)take(_Py_AS_GC(PyList_GET_ITEM(objects, 0)), PY_SSIZE_T_MAX);
    extend_slice(follow_owned, SLICE_OWNED_WEIGHT_MAX);
    Py_ssize_t limit = slice_weight + SLICE_SESSION_WEIGHT_MAX;
    (void)PyList_Type.tp_traverse(objects, follow_any, &limit);
    extend_slice(follow_all, limit);
    if (has_callers)
        take_newest(slice_weight + SLICE_SESSION_WEIGHT_MAX);
    end_slice();
}

/* Collect the slice as generation 0, with the young generation set aside. The caller sets
 * STATE->collecting to exclude other collections. Returns whether `watched` survived. */
static bool collect_slice(const PyGC_Head *watched)
{
    static PyGC_Head aside;
    int count = STATE->generations[YOUNG].count;
    PyGC_Head *young = list_of(YOUNG), *head;
    link_up(&aside, &aside);
    move_all(&slice, list_of(NEW));
    move_all(young, &aside);
    is_slicing = true;
    STATE->collecting = false;
    PyObject *result = PyObject_CallFunction(collect, "i", NEW);
    STATE->collecting = true;
    is_slicing = false;
    Py_XDECREF(result);
    PyErr_Clear();
    for (head = watched == NULL ? young : _PyGCHead_NEXT(young); head != young && head != watched;)
        head = _PyGCHead_NEXT(head);
    move_all(young, list_of(OLD));
    move_all(&aside, young);
    STATE->generations[YOUNG].count = count;
    return head == watched;
}

PyObject *garbage_spare_callers(PyObject *module, PyObject *none)
{
    (void)module, (void)none;
    has_callers = true;
    Py_RETURN_NONE;
}

PyObject *garbage_collect_from(PyObject *module, PyObject *objects)
{
    Py_ssize_t old = STATE->long_lived_total + grown_old;
    (void)module;
    if (!PyList_Check(objects) || PyList_GET_SIZE(objects) == 0)
        return PyErr_Format(PyExc_TypeError, "a list is collected, with a session's names first");
    PyObject *names = PyList_GET_ITEM(objects, 0);
    if (STATE->collecting || !(has_callers || lock_has_first()) || is_heap_small() ||
        !PyObject_GC_IsTracked(names))
        return PyList_SetSlice(objects, 0, PY_SSIZE_T_MAX, NULL) == 0 ? Py_NewRef(Py_False) : NULL;
    STATE->collecting = true;
    cut_around(objects);
    (void)PyList_SetSlice(objects, 0, PY_SSIZE_T_MAX, NULL);
    bool has_survived = collect_slice(_Py_AS_GC(names));
    STATE->collecting = false;
    if (has_callers)
        Py_RETURN_TRUE;
    for (owed = has_survived ? owed : old; !has_survived && owed > 0 && !STATE->collecting;) {
        STATE->collecting = true;
        cut_oldest();
        (void)collect_slice(NULL);
        STATE->collecting = false;
        if (PyErr_CheckSignals() != 0) /* where others get the lock (main.c) */
            return NULL;
    }
    return PyBool_FromLong(!has_survived);
}

/* --- Whole collections ------------------------------------------------------------------------ */

static long room(void)
{
    return fact(PYTHON_FACT_MEMORY) - fact(PYTHON_FACT_MEMORY_USED) - fact(PYTHON_FACT_RESERVE);
}

static int collect_whole(void *none)
{
    int64_t begun = now_ns();
    (void)none;
    PyObject *result = PyObject_CallNoArgs(collect);
    int64_t ended = now_ns();
    calm_until = ended + WHOLE_CALM_TIMES * (ended - begun);
    is_whole_due = false;
    Py_XDECREF(result);
    PyErr_Clear();
    return 0;
}

/* Collecting inside an allocation is unsafe, so it is deferred to a pending call. */
static void *note(void *given, size_t bytes)
{
    unseen_bytes += bytes;
    if ((given != NULL && unseen_bytes < WHOLE_LOOK_BYTES) || is_whole_due || !PyGILState_Check())
        return given;
    long now = room();
    unseen_bytes = 0;
    room_before = now > room_before ? now : room_before;
    bool is_short = now < room_before / 4 && room_before - now >= WHOLE_GROWTH_BYTES_MIN;
    if (is_short || (given == NULL && now_ns() >= calm_until)) {
        is_whole_due = Py_AddPendingCall(collect_whole, NULL) == 0;
        version_heed_pending();
    }
    return given;
}

static void *new_block(void *context, size_t bytes)
{
    return note(blocks.malloc(context, bytes), bytes);
}

static void *new_zeros(void *context, size_t count, size_t bytes)
{
    return note(blocks.calloc(context, count, bytes), count * bytes);
}

static void *resize_block(void *context, void *block, size_t bytes)
{
    return note(blocks.realloc(context, block, bytes), bytes);
}

static void *new_arena(void *context, size_t bytes)
{
    return note(arenas.alloc(context, bytes), bytes);
}

PyObject *garbage_tidy(PyObject *module, PyObject *none)
{
    long now = room();
    bool has_changed = grown_old > WHOLE_OBJECTS_MIN && grown_old > STATE->long_lived_total / 4;
    bool is_low = now < fact(PYTHON_FACT_MEMORY) / 8, is_worthwhile = has_changed || is_low;
    (void)module, (void)none;
    if (is_worthwhile && has_callers && !is_heap_small())
        is_worthwhile = is_low && room_before - now >= WHOLE_GROWTH_BYTES_MIN;
    if (now < WHOLE_ROOM_BYTES_MIN || (is_worthwhile && !lock_is_wanted()))
        (void)collect_whole(NULL);
    Py_RETURN_NONE;
}

/* --- Each collection -------------------------------------------------------------------------- */

/* Among gc.callbacks. CPython makes no whole collection while it finds that nothing has grown old. */
static PyObject *after_collection(PyObject *module, PyObject *arguments)
{
    const char *phase;
    PyObject *facts;
    (void)module;
    if (!PyArg_ParseTuple(arguments, "sO!", &phase, &PyDict_Type, &facts))
        return NULL;
    collector = strcmp(phase, "stop") == 0 ? 0 : (pid_t)PyThreadState_Get()->native_thread_id;
    if (is_postponed && collector == 0 && !is_slicing) {
        is_postponed = false;
        STATE->generations[NEW].count = -CRASH_CALM_OBJECTS;
        Py_RETURN_NONE;
    }
    PyObject *generation = PyDict_GetItemString(facts, "generation");
    if (is_slicing || !STATE->collecting || strcmp(phase, "stop") != 0 || generation == NULL)
        Py_RETURN_NONE;
    owed += SLICE_OBJECTS_FOR_ONE * STATE->long_lived_pending;
    grown_old += STATE->long_lived_pending;
    STATE->long_lived_pending = 0;
    if (STATE->long_lived_total < WHOLE_OBJECTS_MIN)
        STATE->long_lived_total = WHOLE_OBJECTS_MIN;
    if (PyLong_AsLong(generation) == OLD) {
        owed = grown_old = 0;
        room_before = room();
    }
    if (owed > 0 && PyLong_AsLong(generation) == NEW) {
        cut_oldest();
        (void)collect_slice(NULL);
    }
    Py_RETURN_NONE;
}

bool garbage_is_collecting_here(void)
{
    return (STATE->collecting || is_slicing) &&
           (collector != 0 ? collector == gettid() : PyGILState_Check());
}

void garbage_postpone(void)
{
    is_postponed = true; /* a collection that has just begun is still to reset the count */
    STATE->generations[NEW].count = -CRASH_CALM_OBJECTS;
}

PyObject *garbage_watch(PyObject *module, PyObject *none)
{
    static PyMethodDef reported = {"collect_old_objects", after_collection, METH_VARARGS, NULL};
    (void)none;
    if (collect != NULL)
        return PyErr_Format(PyExc_RuntimeError, "garbage is watched already");
    PyObject *gc = PyImport_ImportModule("gc"), *callback = PyCFunction_New(&reported, module);
    collect = gc == NULL || callback == NULL ? NULL : PyObject_GetAttrString(gc, "collect");
    bool is_told = collect != NULL && PyList_Append(STATE->callbacks, callback) == 0;
    Py_XDECREF(gc);
    Py_XDECREF(callback);
    if (!is_told)
        return NULL;
    STATE->generations[NEW].threshold = SLICE_AFTER_OBJECTS;
    PyMem_GetAllocator(PYMEM_DOMAIN_RAW, &blocks);
    PyMem_SetAllocator(PYMEM_DOMAIN_RAW, &(PyMemAllocatorEx){blocks.ctx, new_block, new_zeros,
                                                             resize_block, blocks.free});
    PyObject_GetArenaAllocator(&arenas);
    PyObject_SetArenaAllocator(&(PyObjectArenaAllocator){arenas.ctx, new_arena, arenas.free});
    Py_RETURN_NONE;
}

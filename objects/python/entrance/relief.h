/* Which thread leads the entrance, and how another takes over from a method that does not return.
 *
 * 1. One thread *leads*: it waits for connections, and runs their calls itself.
 * 2. While it has work, a timer ticks. A thread that *stands by* looks at each tick, without the
 *    GIL. If it finds the leader in the same call as at the last one, it takes the GIL and leads.
 *    Ticks are far apart, since a call also stands still while the node takes a snapshot. One comes
 *    soon after the leader has given up the GIL, as a method does before it blocks.
 * 3. The former leader finishes its call, and then stands by or ends. If it has crashed, it is gone.
 * 4. The leader begins no call unless a thread stands by.
 *
 * So an idle entrance wakes nobody. All functions need the GIL. */
#ifndef OBJECTS_PYTHON_ENTRANCE_RELIEF_H
#define OBJECTS_PYTHON_ENTRANCE_RELIEF_H

#include <Python.h>
#include <stdbool.h>

/* Return true when the calling thread leads, which the first does at once. False: enough threads
 * stand by, so it must end. `is_new`: relief_prepare has counted it. */
bool relief_await_lead(bool is_new);

bool relief_leads(void);

/* Nobody leads in a forked child, which shares its parent's timer. */
void relief_leave_in_child(void);

/* Make sure that a thread stands by; `start()` starts one. False: there is none. */
bool relief_prepare(PyObject *start);

/* The leader begins a call, and ends it. For any other thread they do nothing. */
void relief_begin_call(void);
void relief_end_call(void);

/* The calling thread is about to give up the GIL. */
void relief_note_release(void);

/* The leader is about to wait for connections. Returns whether it has begun calls since. */
bool relief_rest(void);

/* relieve(): if the calling thread leads, another takes over at once. */
PyObject *relief_ask(PyObject *module, PyObject *none);

/* leads(): relief_leads. */
PyObject *relief_tell_leads(PyObject *module, PyObject *none);

#endif

/* Within this room: which session a task works for (requests.h), and what follows from that.
 *
 * A task's *face* is the thread by which the library knows what it does: that which posted its job;
 * its own, if a program started it in the interpreter; that of its maker, in other processes. */
#ifndef OBJECTS_WORLD_PYTHON_SEATS_H
#define OBJECTS_WORLD_PYTHON_SEATS_H

#include <stdint.h>

#include "objects/world/python/requests.h"

struct session;
struct task;
struct thread;

/* The current task does the job that `face` has posted. */
void seats_take(struct thread *face);
/* It works for nobody any more. */
void seats_leave(struct task *task);
/* The session ends: nobody works for it any more. */
void seats_clear(const struct session *session);

/* Of the current task. NULL: it has no seat, or that has ended. */
struct session *seats_session(void);
struct thread *seats_face(void);

/* The thread of this number, if it is a session's; NULL: there is none. */
struct thread *seats_find_face(uint64_t number);
/* The session whose first thread has this number; NULL: there is none. */
struct session *seats_find_session(uint64_t number);

/* Ctrl-C for who has this face: its thread in the interpreter, and processes that it started. */
void seats_interrupt(struct thread *face);
/* All processes that the session started end, but for those that left its group. */
void seats_end_processes(const struct session *session);

/* The world is a copy that is only read, and its programs are about to be held where they are. Those
 * of interpreters stop by themselves: one of them has the lock that new ones need. */
void seats_pause(void);

/* One of the facts about memory. */
uint64_t seats_report_memory(enum python_fact fact);

#endif

/* Tracks the session that a task works for: its seat (requests.h). Private to this directory.
 *
 * A task's *face* is the struct thread that represents it to objects/core: the poster of its job;
 * its own, if a program started it in the interpreter; its creator's, in other processes. */
#ifndef OBJECTS_WORLD_PYTHON_SEATS_H
#define OBJECTS_WORLD_PYTHON_SEATS_H

#include <stdint.h>

#include "objects/world/python/requests.h"

struct session;
struct task;
struct thread;

/* The current task does the job that `face` has posted. */
void seats_take(struct thread *face);
void seats_leave(struct task *task);
/* Detach all tasks from a session that ends. */
void seats_clear(const struct session *session);

/* The current task's session and face. NULL: it has no seat, or they have ended. */
struct session *seats_session(void);
struct thread *seats_face(void);

/* The thread of this number, if it is a session's; NULL: there is none. */
struct thread *seats_find_face(uint64_t number);
/* The session whose first thread has this number; NULL: there is none. */
struct session *seats_find_session(uint64_t number);

/* Send Ctrl-C to this face's interpreter thread and to the processes that it started. */
void seats_interrupt(struct thread *face);
/* Ends the processes that the session started, except those that left its process group. */
void seats_end_processes(const struct session *session);

/* Call before the programs of a read-only copy are frozen. Interpreter threads stop themselves,
 * because one holds the GIL, which new threads need. */
void seats_pause(void);

/* One of the facts about memory. */
uint64_t seats_report_memory(enum python_fact fact);

#endif

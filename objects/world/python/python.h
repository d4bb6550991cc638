/* Python as a session language (objects/core/language.h). One process, the interpreter, runs the
 * sessions' jobs in its threads.
 *
 *   jobs.c     a session's thread posts a job and waits for its completion
 *   plants.c   dedicated interpreters for control loops
 *   seats.c    which session a task works for; interrupts; memory accounting
 *   streams.c  standard input and output of such tasks
 *   desktop.c  the web server and the desktop's requests; page.c: its files
 *   ahead.c    prestart, before the world has its own cluster
 *   loss.c     a restore point before the interpreter exits; revival.c resumes from it
 *   installation.c  its files, which change while it runs
 *   servers.c  the same for a process that serves objects by libeidolon
 *   answers.c  the interpreter's other requests (requests.h)
 *
 * Guarantees:
 * - The interpreter is prestarted, or is started by the first job that finds none.
 * - Clients never wait for the GIL to connect, see a screen, or interrupt.
 * - The interpreter's memory is not overcommitted, and the OOM killer spares it.
 *
 * Interpreters are the processes with `is_builtin` set (objects/linux/entry/hooks.h). */
#ifndef OBJECTS_WORLD_PYTHON_PYTHON_H
#define OBJECTS_WORLD_PYTHON_PYTHON_H

#include <stdbool.h>
#include <stdint.h>

struct file;
struct task;

/* Call after an upload: enables Python sessions if the interpreter is now installed. */
void python_look_for_interpreter(void);
bool python_is_there(void);

/* Prestart the interpreter; it waits before taking a job (objects/python/ahead.h). */
void python_start_ahead(void);
bool python_is_ahead(void);
/* Whether the prestarted interpreter is still initializing. */
bool python_starts_ahead(void);
/* Let the prestarted interpreter continue. */
void python_end_ahead(void);

/* Call when the world starts a new history (objects/core/history.h). */
void python_begin_history(void);

/* In each round of the scheduler. Returns when something is due next. */
uint64_t python_poll(uint64_t now_ns);

/* prctl(PYTHON_CONTROL, ...). */
int64_t python_answer(uint64_t request, uint64_t number, uint64_t buffer, uint64_t bytes);

/* The current task has made `child`, which works for the same session. */
void seats_hand_on(struct task *child);
/* An interpreter's task closes `file`. If it is a socket, tasks blocked on it stop waiting. */
void seats_note_close(const struct file *file);
/* Charge `bytes` to the current task's session. False: the allocation is refused. */
bool seats_may_take(uint64_t bytes);
/* Uncharge freed memory. */
void seats_give_back(uint64_t bytes);

#endif

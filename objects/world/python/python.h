/* The world's Python, as the personality sees it: one process, the interpreter, whose threads do what
 * sessions ask for. To the library it is a language (objects/core/language.h).
 *
 *   jobs.c      the language: a session's thread posts a job and waits until it is done
 *   plants.c    a session that steers a plant gets an interpreter of its own
 *   seats.c     which session a task works for; interrupts; memory
 *   streams.c   what such a task says and reads
 *   desktop.c   the server for browsers, and what the desktop's program asks; page.c: its files
 *   ahead.c     a start before the world has a cluster of its own
 *   loss.c      a restore point before the interpreter ends; revival.c: a start from there
 *   answers.c   all else that the interpreter asks (requests.h)
 *
 * Promises:
 * - The interpreter starts ahead or with the first job, and anew with the next one if it has ended.
 * - Clients never wait for the interpreter's lock to be let in, be shown a screen, or interrupt.
 * - The interpreter is promised no memory that is not there, and is never ended for want of it.
 *
 * Interpreters are the processes that have `is_builtin` set (objects/linux/entry/hooks.h).
 * Bounds: limits.h. */
#ifndef OBJECTS_WORLD_PYTHON_PYTHON_H
#define OBJECTS_WORLD_PYTHON_PYTHON_H

#include <stdbool.h>
#include <stdint.h>

struct file;
struct task;

/* Files have come: if the interpreter is among them, sessions speak Python from now on. */
void python_look_for_interpreter(void);
bool python_is_there(void);
/* Has the system a `python3` of another version, whose packages ours does not see? */
bool python_has_rival(void);

/* The interpreter starts now, and waits before it takes a job
 * (objects/python/ahead.h). */
void python_start_ahead(void);
bool python_is_ahead(void);
/* Has it neither come so far nor ended? */
bool python_starts_ahead(void);
/* It goes on. */
void python_end_ahead(void);

/* The world lives a second time (objects/core/history.h). */
void python_begin_history(void);

/* In each round of the scheduler. Returns when something is due next. */
uint64_t python_poll(uint64_t now_ns);

/* prctl(PYTHON_CONTROL, ...). */
int64_t python_answer(uint64_t request, uint64_t number, uint64_t buffer, uint64_t bytes);

/* The current task has made `child`, which works for the same session. */
void seats_hand_on(struct task *child);
/* The current task, of an interpreter, closes it. If it is a socket, waits of others for it end. */
void seats_note_close(const struct file *file);
/* May the current task of the interpreter have so much more memory? Then its session is charged. */
bool seats_may_take(uint64_t bytes);
/* It has given so much back. */
void seats_give_back(uint64_t bytes);

#endif

/* Sessions: named terminals that live in the world.
 *
 * A session owns its program and its screen: a thread in which its language reads what viewers type
 * and runs it, and what it said. It runs on with nobody attached, until its program ends it.
 * README.md beside this file has the way of a key.
 *
 * Bounds: SESSIONS_MAX sessions. When all are taken, one gives way of which nobody would miss more
 * than what it said: it waits at its prompt without viewers, and has no names of its own, or its
 * program has ended. */
#ifndef OBJECTS_SESSION_H
#define OBJECTS_SESSION_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct language;
struct screen;
struct session;
struct thread;
struct viewer;

/* Sessions that are made for whoever asks speak this language. Makes session `main`. Once.
 * In a world that does not call it there are only those of session_create_in. */
void sessions_init(const struct language *language);

/* What a name is, as a sentence for the user. */
extern const char session_name_rule[];

/* Why there cannot be one more, likewise. */
extern const char session_bound_rule[];

/* That there is none, and none is made for who asks, likewise. */
extern const char session_missing[];

/* Letters, digits, '_', '-' and '.', 1 to SESSION_NAME_BYTES_MAX. */
bool session_name_is_valid(const char *name, size_t bytes);

/* The session of that name, made if there is none; NULL, and a sentence for the user in *refusal:
 * the name is not valid, SESSIONS_MAX is reached, or the world has no language for it. */
struct session *session_find_or_create(const char *name, size_t bytes, const char **refusal);
/* The session of that name; NULL: there is none. */
struct session *session_find(const char *name, size_t bytes);

/* A new session of that language and name, which is valid and nobody's. NULL: as above. */
struct session *session_create_in(const struct language *spoken, const char *name, size_t bytes,
                                  const char **refusal);

/* A new session, in whose thread `run(argument)` is called before anybody talks with it. It is
 * called `name`, or `name-2` and so on while there is one. NULL: as above. */
struct session *session_create_for(const char *name, void (*run)(void *argument), void *argument,
                                   const char **refusal);

struct session *sessions_next(const struct session *previous);
const char *session_name(const struct session *session);
unsigned session_number(
    const struct session *session); /* below SESSIONS_MAX; another session may have it later */
/* Of NULL: that of sessions_init, or NULL. */
const struct language *session_language(const struct session *session);
void *session_language_state(struct session *session);

/* --- The screen ------------------------------------------------------------------------------- */

/* Say something. From a thread: may hold it up for lagging viewers. */
void session_write(struct session *session, const char *text, size_t bytes);
/* The same for what a program prints: its lines end as a terminal wants them. */
void session_print(struct session *session, const char *text, size_t bytes);
/* Say what a viewer typed as a whole line, as if it were typed here; the viewer itself is not shown
 * it. */
void session_write_typed(struct session *session, struct viewer *from, const char *line,
                         size_t bytes);
struct screen *session_screen(struct session *session);

/* The size that programs see: the smallest of the terminals that watch, or the last one known. */
void session_size(const struct session *session, unsigned *columns, unsigned *rows);
void session_set_size(struct session *session, unsigned columns, unsigned rows);

/* --- The program ------------------------------------------------------------------------------ */

/* A line or program of the session is being run: it is not waiting at the prompt. */
bool session_is_busy(const struct session *session);
void session_set_busy(struct session *session, bool busy);

/* A viewer has typed something: its reader looks again. */
void session_input_arrived(struct session *session);

/* Ctrl-C: interrupt the foreground program. False: none runs (the prompt waits, and is to see the
 * key). */
bool session_interrupt(struct session *session);
/* Interrupt a thread of any session, out of any wait. */
void session_interrupt_thread(struct thread *thread);

/* End the session of the running thread, its foreground: its names are forgotten, its viewers
 * ended. Returns only when it cannot be ended yet, because other threads of it run. */
void session_end(struct session *session);

/* Does nothing of it run or watch, and would nobody miss its names? */
bool session_is_unused(struct session *session);

/* End another session, whatever runs in it: the one whose foreground has this number. That takes
 * some turns of its threads: call this again, SESSION_END_STEP_MS later, until it returns false. */
bool session_press_to_end(uint32_t thread);

/* The number of its threads besides the foreground, and of its viewers. */
unsigned session_count_threads(const struct session *session);
unsigned session_count_viewers(const struct session *session);
struct thread *session_thread(const struct session *session);

#endif

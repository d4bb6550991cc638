/* Sessions: named, detachable terminals in the world, as in tmux.
 *
 * A session owns a screen and a foreground thread, in which its language (objects/core/language.h)
 * reads and runs what viewers type. It keeps running with nobody attached, until its program ends
 * it. README.md traces a keystroke.
 *
 * At SESSIONS_MAX, a new session evicts one that has only output to lose (session_is_unused), but
 * never `main`. */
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

/* Set the default language, for sessions created on demand, and create session `main`. Called at
 * most once. Without it, only session_create_in creates sessions. */
void sessions_init(const struct language *language);

/* Error message: the name is invalid. */
extern const char session_name_rule[];

/* Error message: there are too many sessions. */
extern const char session_bound_rule[];

/* Error message: there is no such session, and none is created on demand. */
extern const char session_missing[];

/* A name is 1 to SESSION_NAME_BYTES_MAX characters: alphanumerics, '_', '-' and '.'. */
bool session_name_is_valid(const char *name, size_t bytes);

/* Find or create a session. Returns NULL and a message for the user in *refusal if the name is
 * invalid, SESSIONS_MAX is reached, or there is no default language. */
struct session *session_find_or_create(const char *name, size_t bytes, const char **refusal);
/* Return the session of that name, or NULL. */
struct session *session_find(const char *name, size_t bytes);

/* Create a session with the given language. The name must be valid and unused. Fails as above. */
struct session *session_create_in(const struct language *spoken, const char *name, size_t bytes,
                                  const char **refusal);

/* Create a session whose thread calls `run(argument)` before its first prompt. It is called `name`
 * or, if that is in use, `name-2` and so on. Fails as above. */
struct session *session_create_for(const char *name, void (*run)(void *argument), void *argument,
                                   const char **refusal);

struct session *sessions_next(const struct session *previous);
const char *session_name(const struct session *session);
unsigned session_number(
    const struct session *session); /* below SESSIONS_MAX; reused after the session ends */
/* For a NULL session, returns the default language, if any. */
const struct language *session_language(const struct session *session);
void *session_language_state(struct session *session);

/* --- The screen ------------------------------------------------------------------------------- */

/* Write raw output. May block the calling thread while viewers lag. */
void session_write(struct session *session, const char *text, size_t bytes);
/* Like session_write, but turns LF into CRLF (ONLCR). */
void session_print(struct session *session, const char *text, size_t bytes);
/* Echo a line to all viewers except `from`, which typed it. */
void session_write_typed(struct session *session, struct viewer *from, const char *line,
                         size_t bytes);
struct screen *session_screen(struct session *session);

/* The size that programs see: that of the smallest attached terminal, or the last one known. */
void session_size(const struct session *session, unsigned *columns, unsigned *rows);
void session_set_size(struct session *session, unsigned columns, unsigned rows);

/* --- The program ------------------------------------------------------------------------------ */

/* Is the session running a line or a program, rather than waiting at the prompt? */
bool session_is_busy(const struct session *session);
void session_set_busy(struct session *session, bool busy);

/* Wake the threads that wait for the session's input. */
void session_input_arrived(struct session *session);

/* Ctrl-C: interrupt the foreground program. False: none runs, so the prompt should get the key. */
bool session_interrupt(struct session *session);
/* Interrupt a thread of any session, even if it is blocked. */
void session_interrupt_thread(struct thread *thread);

/* End the session from its foreground thread: drop its namespace and disconnect its viewers.
 * Returns only if other threads of it still run, so that it cannot end yet. */
void session_end(struct session *session);

/* Is it idle at its prompt without viewers, with either no variables or a finished program? */
bool session_is_unused(struct session *session);

/* Force the session with this foreground thread number to end. Its threads need time to exit:
 * repeat the call every SESSION_END_STEP_MS until it returns false. */
bool session_press_to_end(uint32_t thread);

/* Count the session's background threads, and its viewers. */
unsigned session_count_threads(const struct session *session);
unsigned session_count_viewers(const struct session *session);
struct thread *session_thread(const struct session *session);

#endif

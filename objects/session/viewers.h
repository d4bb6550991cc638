/* All viewers of a session, as the session sees them. */
#ifndef OBJECTS_VIEWERS_H
#define OBJECTS_VIEWERS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "objects/session/viewer.h"

/* --- Output (viewer_output.c) ----------------------------------------------------------------- */

/* Let viewers catch up before `bytes` more are said: holds the running thread up, within each one's
 * allowance. */
void viewers_make_room(struct session *session, size_t bytes);
/* For a language that is never held up. So much can be said now without a loss for any viewer but
 * those left behind; when it has grown, a poll follows. */
size_t viewers_room(struct session *session);
/* Likewise, but at least `least` or 0. Viewers that leave less are waited for VIEWER_STALL_MS, then
 * left behind. `*stall_ns` is the caller's to keep: until when they are; 0: none is. */
size_t viewers_find_room(struct session *session, size_t least, uint64_t *stall_ns);
/* Has each viewer taken all that was said? */
bool viewers_have_all(const struct session *session);
/* The session has said something: it is shown at the next poll. */
void viewers_note_output(void);
/* [from, to) is not shown to the viewer: it typed that itself. */
void viewer_skip(struct viewer *viewer, uint64_t from, uint64_t to);
/* Show the viewer what it takes now. */
void viewer_show(struct viewer *viewer);

/* --- Input (viewer_input.c) ------------------------------------------------------------------- */

/* The session begins to run something: an interrupt that came before, behind what it runs,
 * counts. */
void viewers_look_for_interrupts(struct session *session);

/* --- All of them (viewer.c) ------------------------------------------------------------------- */

/* The attached viewer behind `previous` (NULL: the first) of the session (NULL: of any). */
struct viewer *viewers_next(const struct session *session, const struct viewer *previous);
/* The session waits for input: what its viewers typed has been run. */
void viewers_line_ended(struct session *session);
/* The session ends: show its viewers what they take, and end them. */
void viewers_end(struct session *session);
/* Detach the viewer and tell its way in. */
void viewer_end(struct viewer *viewer);

/* Show what is due, end who is over. */
void viewers_poll(void);
bool viewers_poll_is_due(void);

#endif

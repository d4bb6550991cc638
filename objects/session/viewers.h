/* The session's interface to its viewers; viewer.h is the transport's. */
#ifndef OBJECTS_VIEWERS_H
#define OBJECTS_VIEWERS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "objects/session/viewer.h"

/* --- Output (viewer_output.c) ----------------------------------------------------------------- */

/* Block until `bytes` can be written without overrunning a viewer, or its lag allowance ends. */
void viewers_make_room(struct session *session, size_t bytes);
/* For a language that cannot block: return how much can be written without overrunning a viewer,
 * except those `left_behind`. A poll follows when this grows. */
size_t viewers_room(struct session *session);
/* Like viewers_room, but returns 0 if below `least`. After VIEWER_STALL_MS, the viewers at fault
 * become `left_behind`. The caller keeps that deadline in `*stall_ns` (0: none). */
size_t viewers_find_room(struct session *session, size_t least, uint64_t *stall_ns);
/* Has every viewer accepted all output? */
bool viewers_have_all(const struct session *session);
/* Schedule new output to be sent at the next poll. */
void viewers_note_output(void);
/* Hide the output [from, to) from the viewer: it is the echo of its own input. */
void viewer_skip(struct viewer *viewer, uint64_t from, uint64_t to);
/* Send the viewer as much output as it accepts. */
void viewer_show(struct viewer *viewer);

/* --- Input (viewer_input.c) ------------------------------------------------------------------- */

/* Deliver any Ctrl-C that was typed ahead, after the line that now starts to run. */
void viewers_look_for_interrupts(struct session *session);

/* --- All of them (viewer.c) ------------------------------------------------------------------- */

/* Return the viewer after `previous` (NULL: the first) of the session (NULL: of any). */
struct viewer *viewers_next(const struct session *session, const struct viewer *previous);
/* Record that the typed line has finished, and the session waits for input. */
void viewers_line_ended(struct session *session);
/* Flush and disconnect the viewers of a session that ends. */
void viewers_end(struct session *session);
/* Detach the viewer and call its `end` callback. */
void viewer_end(struct viewer *viewer);

/* Send pending output, and disconnect finished viewers. */
void viewers_poll(void);
bool viewers_poll_is_due(void);

#endif

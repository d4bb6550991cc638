/* What viewers type, as a session's language reads it. Nothing here waits: park for
 * session_input_event until input waits. */
#ifndef OBJECTS_INPUT_H
#define OBJECTS_INPUT_H

#include <stdbool.h>
#include <stddef.h>

struct session;
struct viewer;

enum input_kind { INPUT_NONE, INPUT_KEY, INPUT_LINE, INPUT_TOO_LONG };

/* Terminals type keys; viewers without one type whole lines. `keys`: lines too are wanted as single
 * bytes. */
bool session_input_waits(const struct session *session, bool keys);

/* Take the next input of any viewer: a byte into *key, or a whole line into `line` (room for
 * VIEWER_LINE_BYTES_MAX) and *bytes, with the viewer that typed it. Of a line that is too long
 * nothing is taken into `line`. NONE: what came was the rest of one. */
enum input_kind session_take_input(struct session *session, bool keys, int *key, char *line,
                                   size_t *bytes, struct viewer **from);

/* Take up to `bytes` keys of any viewer, just as they were typed; returns how many there were. */
size_t session_take_keys(struct session *session, char *keys, size_t bytes);

/* What a thread is parked for until input waits. */
const void *session_input_event(const struct session *session);

/* Is one of the session's viewers a terminal? */
bool session_has_terminal(const struct session *session);

#endif

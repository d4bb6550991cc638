/* Input from a session's viewers, read by its language (objects/core/language.h). No call blocks:
 * park on session_input_event to wait. */
#ifndef OBJECTS_INPUT_H
#define OBJECTS_INPUT_H

#include <stdbool.h>
#include <stddef.h>

struct session;
struct viewer;

enum input_kind { INPUT_NONE, INPUT_KEY, INPUT_LINE, INPUT_TOO_LONG };

/* Is input pending? Terminals deliver keys; other viewers deliver lines, unless `keys` is set. */
bool session_input_waits(const struct session *session, bool keys);

/* Read the next input of any viewer, and set *from: a byte into *key, or a line into `line`
 * (VIEWER_LINE_BYTES_MAX) and *bytes. TOO_LONG: a line was discarded. NONE: there was no input, or
 * only the rest of such a line. */
enum input_kind session_take_input(struct session *session, bool keys, int *key, char *line,
                                   size_t *bytes, struct viewer **from);

/* Read up to `bytes` raw keys from any viewer, and return the count. */
size_t session_take_keys(struct session *session, char *keys, size_t bytes);

/* Return the event on which a thread parks to wait for input. */
const void *session_input_event(const struct session *session);

/* Is one of the session's viewers a terminal? */
bool session_has_terminal(const struct session *session);

#endif

/* Framing of the replies that WORLD_PORT sends to the `eidolon` command: any number of `o
 * LENGTH\n`, each followed by that much output, then `x 0\n` (success) or `x 1\n`. */
#ifndef OBJECTS_ANSWER_H
#define OBJECTS_ANSWER_H

#include <stdbool.h>
#include <stddef.h>

struct connection;

enum { ANSWER_OUTPUT_BYTES_MAX = 4096 };

/* Queue a frame of at most ANSWER_OUTPUT_BYTES_MAX, to be sent by connection_send or at the end.
 * False: it does not fit now, and nothing was queued. */
bool answer_output(struct connection *connection, const char *text, size_t bytes);
/* Queue the final frame and close the connection. False: try again later. */
bool answer_end(struct connection *connection, int status);
/* For clients that asked for them: standard error as `e LENGTH`, and the full exit status. */
bool answer_errors(struct connection *connection, const char *text, size_t bytes);
bool answer_status(struct connection *connection, int status);
/* Queue an error message and `x 1`. The caller closes the connection. */
void answer_refusal(struct connection *connection, const char *reason);

#endif

/* The form in which the world's port answers a client that is a command: `o LENGTH\n` and that many
 * bytes of output, again and again, then `x 0\n` (it ended well) or `x 1\n`. */
#ifndef OBJECTS_ANSWER_H
#define OBJECTS_ANSWER_H

#include <stdbool.h>
#include <stddef.h>

struct connection;

enum { ANSWER_OUTPUT_BYTES_MAX = 4096 };

/* Output, at most ANSWER_OUTPUT_BYTES_MAX, whole or, if the connection does not take it now, not at all and false. It waits for
 * connection_send or the end. */
bool answer_output(struct connection *connection, const char *text, size_t bytes);
/* The end; the connection closes behind it. False: not now. */
bool answer_end(struct connection *connection, int status);
/* For a client that has asked for them: standard error as `e LENGTH`, and the whole exit status. */
bool answer_errors(struct connection *connection, const char *text, size_t bytes);
bool answer_status(struct connection *connection, int status);
/* It is refused, for this reason: to be closed by the caller. */
void answer_refusal(struct connection *connection, const char *reason);

#endif

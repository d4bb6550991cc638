/* Python that the world runs for a command: plain TCP to the world's port 7000 through the forward.
 *
 * The first line is `exec TARGET BYTES`, then comes the source. The answer is frames `o LENGTH` with
 * that many bytes of output, and last `x 0` or `x 1`; for some targets also `e LENGTH`, which is
 * standard error, and any exit status. A target is a session's name, or a word with
 * slashes that only newer worlds know: those say so first (objects/session/port_exec.c,
 * port_sessions.c), and older ones refuse it as a name. A takeover does not end the connection. */
#ifndef EIDOLON_COMMAND_EXEC_H
#define EIDOLON_COMMAND_EXEC_H

#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

#include "cluster-sim/command/base/arguments.h"
#include "cluster-sim/command/state/cluster.h"

struct exec_request {
    const struct cluster *cluster;
    const char *what; /* the command, for messages */
    const char *target;
    const char *greeting; /* what a world says first that knows the target; NULL: it is a session */
    const char *source;
    size_t bytes;
    unsigned timeout_s;        /* 0: none */
    FILE *output;              /* NULL: standard output */
    uint64_t output_bytes_max; /* 0: COMMAND_ANSWER_BYTES_MAX, if there is an `output` */
    char *session; /* where the name goes of a session that the world makes for the source, as
                         * soon as it says it: COMMAND_SESSION_NAME_BYTES_MAX and a zero; or NULL */

    bool
        feeds; /* standard input is the program's; the target and its greeting say so to the world */
    int status;   /* said by the world: how the program ended */
    bool unknown; /* said by the world: it does not know the target, and did nothing */
};

/* Send the request and hand on what the world prints. FAILED: the source raised an exception (its
 * trace is in the output), the world is `unknown` to the target, or the connection ended (said).
 * TIMED_OUT: said. */
MUST_CHECK enum outcome exec_send(struct exec_request *request);

/* The same, but standard input is the program's: `target` is that of such a program, in place of the
 * request's own. A world that does not know it gets the request as it is. */
MUST_CHECK enum outcome exec_send_with_input(struct exec_request *request, const char *target);

/* The same, but the output, at most COMMAND_ANSWER_BYTES_MAX, is in *answer, of *bytes and a zero, which
 * the caller frees. FAILED, and an answer: it says why. */
MUST_CHECK enum outcome exec_ask(struct exec_request *request, char **answer, size_t *bytes);

extern const struct command_option session_option;

#endif

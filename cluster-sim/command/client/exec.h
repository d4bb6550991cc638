/* Runs Python source in the world, over plain TCP through the forward to its port 7000.
 *
 * The request is the line `exec TARGET BYTES`, then the source. The reply is output frames
 * `o LENGTH`, then `x 0` or `x 1`; some targets add `e LENGTH` for standard error, and any exit
 * status. A target is a session's name, or a word with slashes. A world that supports such a word
 * sends a greeting first (objects/session/port_exec.c, port_sessions.c); older ones reject it as a
 * name. The connection survives a failover. */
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
    const char *greeting; /* expected if the world supports the target; NULL for a session */
    const char *source;
    size_t bytes;
    unsigned timeout_s;        /* 0: none */
    FILE *output;              /* NULL: standard output */
    uint64_t output_bytes_max; /* 0: COMMAND_ANSWER_BYTES_MAX, if there is an `output` */
    /* Unless NULL, gets the name of the session that the world creates, as soon as it arrives.
     * Holds COMMAND_SESSION_NAME_BYTES_MAX and a NUL. */
    char *session;

    bool feeds;   /* forward standard input; the target and its greeting must match */
    int status;   /* result: the program's exit status */
    bool unknown; /* result: the target is unsupported, and nothing ran */
};

/* Send the request and relay the output. FAILED: an exception (its traceback is in the output), an
 * `unknown` target, or a lost connection (reported). TIMED_OUT: reported. */
MUST_CHECK enum outcome exec_send(struct exec_request *request);

/* The same, forwarding standard input; `target` replaces the request's. Falls back to the original
 * request if the world does not support `target`. */
MUST_CHECK enum outcome exec_send_with_input(struct exec_request *request, const char *target);

/* As exec_send, but return the output in *answer: *bytes (at most COMMAND_ANSWER_BYTES_MAX) and a
 * NUL. The caller frees it. On FAILED, an answer holds the reason. */
MUST_CHECK enum outcome exec_ask(struct exec_request *request, char **answer, size_t *bytes);

extern const struct command_option session_option;

/* At a terminal, name `shell` if `source` looks like a Linux command rather than Python. */
void exec_hint_shell(const char *directory, const char *source);

#endif

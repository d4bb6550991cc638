/* The output of containers, for `compose logs` and an attached `compose up`. */
#ifndef EIDOLON_COMMAND_COMPOSE_CLI_LOGS_H
#define EIDOLON_COMMAND_COMPOSE_CLI_LOGS_H

#include "cluster-sim/command/state/cluster.h"

/* Zeros print all that all services have logged. */
struct logs_request {
    char *const *services;
    int count;
    const char *tail;           /* lines of each service, in decimal; NULL: all */
    int64_t since_ms, until_ms; /* since 1970, by the world's clock; 0: no bound */
    bool follows;               /* until none of the containers runs */
    bool is_attached;           /* only since each was last started, and with all exit codes */
    const char *ansi;           /* --ansi, or NULL */
    bool timestamps, no_prefix, no_color;
};

/* Prints to standard output. The world needs this release's runtime. It handles no signals.
 * OK: also if the reader has gone. FAILED: reported. */
MUST_CHECK enum outcome compose_logs_print(const struct cluster *cluster,
                                           const struct logs_request *request);

#endif

/* The command's side of the control socket of the background process (requests: background.h). Works in the cluster's folder. */
#ifndef EIDOLON_COMMAND_BACKGROUND_CALL_H
#define EIDOLON_COMMAND_BACKGROUND_CALL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "cluster-sim/command/base/limits.h"
#include "cluster-sim/command/state/cluster.h"
#include "include/status.h"

struct background_call {
    int descriptor;                                  /* -1: over */
    enum status status;                              /* of the call, when it is over */
    char text[COMMAND_CONTROL_ANSWER_BYTES_MAX + 1];     /* answer lines without the last one */
    size_t bytes;
    char sentence[512];                              /* what an `error` line said, or why there is none */
};

enum { CONTROL_CALLS_MAX = 8 }; /* waited for at once */

/* Send `request` (without newline). The call is over at once if that fails: CLOSED, there is no background process. */
void background_call_start(struct background_call *call, const char *request);

/* Wait until all `count` calls, at most CONTROL_CALLS_MAX, are over or clock_ms() is `deadline_ms`; those that are not become TIMED_OUT. */
void background_calls_wait(struct background_call *calls, unsigned count, uint64_t deadline_ms);

/* The same for the calls of `nodes`, of which that of node 1 is first. The others become CLOSED. */
void background_calls_wait_nodes(struct background_call calls[COMMAND_NODES_MAX], node_set nodes,
                                 uint64_t deadline_ms);

/* One call from start to end. OK: `ok`. CLOSED: no background process. TIMED_OUT: no answer in `within_ms`. Otherwise the status
 * that the answer named. */
MUST_CHECK enum status background_request(struct background_call *call, unsigned within_ms, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Is the background process there, and does it answer? */
MUST_CHECK bool background_alive(void);

/* As background_request, and on failure say that `what` failed, why, and what to do; for requests that only the background process serves. */
MUST_CHECK enum outcome background_ask(const struct cluster *cluster, struct background_call *call, const char *what, const char *request);

/* The second half of background_ask, for a `status` that background_request returned. */
MUST_CHECK enum outcome background_report(const struct cluster *cluster,
                                          const struct background_call *call, const char *what,
                                          enum status status);

#endif

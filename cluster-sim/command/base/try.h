/* Early returns for failures, which the callee has reported (outcome.h). */
#ifndef EIDOLON_COMMAND_BASE_TRY_H
#define EIDOLON_COMMAND_BASE_TRY_H

#include "cluster-sim/command/base/outcome.h"

/* Return the outcome of `call` unless it is OK. Only for a caller that has nothing to release. */
#define TRY(call)                          \
    do {                                   \
        const enum outcome tried = (call); \
        if (tried != OUTCOME_OK) {         \
            return tried;                  \
        }                                  \
    } while (0)

#endif

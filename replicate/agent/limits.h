/* Every bound of the built-in agent, with its reason. */
#ifndef EIDOLON_REPLICATE_AGENT_LIMITS_H
#define EIDOLON_REPLICATE_AGENT_LIMITS_H

#include "crypto/limits.h"

enum {
    /* One client's full pipeline, and a few requests of others. */
    BUILTIN_QUEUE_MAX = OWNER_REQUESTS_MAX + 4,
    /* The binary data of one request or reply. */
    BUILTIN_DATA_BYTES_MAX = MACHINE_REQUEST_BYTES_MAX,
    /* How often a request polls for the node, or for room in the disk's queue. */
    BUILTIN_POLL_MS = 20,
    /* A switchover takes a fraction of a second. */
    BUILTIN_LEAVE_MS = 10000,
    /* Before a reboot, the last reply needs time to leave. A silent disk must not prevent it. */
    BUILTIN_REBOOT_MS_MIN = 300,
    BUILTIN_REBOOT_MS_MAX = 3000,
    /* How long new lines stay in RAM only. Each batch costs one flush. */
    BUILTIN_LOG_DELAY_MS = 5000,
    BUILTIN_EVENT_DELAY_MS = 1000,
    /* A disk that refused a batch is left alone for so long. */
    BUILTIN_JOURNAL_RETRY_MS = 30000,
    /* The commands in one `agent raw`. They all run in one round of the loop. */
    BUILTIN_RAW_LINES_MAX = 64,
};

#endif

/* Every bound of the built-in agent, with its reason. */
#ifndef EIDOLON_REPLICATE_AGENT_LIMITS_H
#define EIDOLON_REPLICATE_AGENT_LIMITS_H

#include "crypto/limits.h"

enum {
    /* The full pipelines of four clients, and the agent's own work. */
    BUILTIN_QUEUE_MAX = 4 * OWNER_REQUESTS_MAX + 2,
    /* The buffer of the current request. */
    BUILTIN_DATA_BYTES_MAX = MACHINE_REQUEST_BYTES_MAX,
    /* How often a request polls for the node, or for room in the disk's queue. */
    BUILTIN_POLL_MS = 20,
    /* A node needs RAM for its kernel, agent and caches, and a share of its store for bitmaps. */
    BUILTIN_MEMORY_MIB_MIN = 200,
    BUILTIN_BITMAP_SHARE = 16384,
    /* Firmware may keep this share of the nominal RAM. */
    BUILTIN_FIRMWARE_SHARE = 8,
    /* A switchover takes a fraction of a second. */
    BUILTIN_LEAVE_MS = 10000,
    /* For a new kernel to catch up and be confirmed. Then the previous one boots. */
    BUILTIN_TRIAL_MS = 600000,
    /* Before a reboot, the last reply needs time to leave. A silent disk must not prevent it. */
    BUILTIN_REBOOT_MS_MIN = 300,
    BUILTIN_REBOOT_MS_MAX = 3000,
    /* How long new lines stay in RAM only. Each batch costs one flush. */
    BUILTIN_LOG_DELAY_MS = 5000,
    BUILTIN_EVENT_DELAY_MS = 1000,
    /* A disk that refused a batch is left alone for so long. */
    BUILTIN_JOURNAL_RETRY_MS = 30000,
    /* Failed reads of a ring at boot, after which the rest is skipped: each may take seconds. */
    BUILTIN_JOURNAL_ERRORS_MAX = 6,
    /* About as many events as fit a reply. */
    BUILTIN_EVENTS_PER_REPLY = 128,
};

#endif

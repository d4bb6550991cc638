/* What a node's `status` says of its cache and its page store (include/agent/management.h). */
#ifndef EIDOLON_COMMAND_NODES_STATUS_STORE_H
#define EIDOLON_COMMAND_NODES_STATUS_STORE_H

#include <stdbool.h>
#include <stdint.h>

#include "cluster-sim/command/state/cluster.h"

struct cluster_status;

struct node_store {
    bool has_paging, has_store; /* it has sent these lines */
    uint64_t cache_bytes, resident_bytes, unsaved_bytes;
    uint64_t misses, misses_per_s, waited_ms, waiting_percent;
    uint64_t scrubbed_ms; /* since 1970; 0: never */
    uint64_t scrubbing, scrub_done, scrub_blocks, repaired, lost;
    uint64_t damaged; /* blocks that are lost now */
    uint64_t catchup_done, catchup_left, catchup_ms;
    bool has_writes;
    uint64_t written_bytes, flushes; /* since the node started */
};

/* What `count` in `uptime_ms` makes in a day. */
static inline uint64_t status_store_per_day(uint64_t count, uint64_t uptime_ms)
{
    return (uint64_t)((double)count * 86400e3 / (double)(uptime_ms > 1000 ? uptime_ms : 1000));
}

/* The time that its catch-up still takes. False: none is under way, or it is too early to say. */
MUST_CHECK bool status_store_left_ms(const struct node_store *store, uint64_t *left_ms);

/* Append the progress of a running catch-up to the `reason` why a node is unhealthy. */
void status_store_explain(const struct node_store *store, char *reason, size_t bytes_max);

/* How many nodes hold the current world. */
struct world_copies {
    bool known; /* a leader answers */
    unsigned count;
    uint64_t short_ms; /* a copy has been missing for at least so long */
    bool left_known;   /* all missing copies are being made, */
    uint64_t left_ms;  /* ... and will be whole by then */
};
struct world_copies status_store_copies(const struct cluster *cluster,
                                        const struct cluster_status *status);

#endif

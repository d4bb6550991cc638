/* Answers ABI_CALL_CLUSTER (include/abi/cluster.h). None of this is replicated. */
#ifndef EIDOLON_REPLICATE_WORLD_CLUSTER_H
#define EIDOLON_REPLICATE_WORLD_CLUSTER_H

#include <stdint.h>

struct world;

struct world_cluster {
    uint64_t nodes;       /* as the world was told; 0: it has not asked since they changed */
    uint64_t reviewed_ns; /* machine time */
    uint64_t resume;      /* the answer to ABI_CLUSTER_RESUME, */
    uint64_t resumed;     /* ... while the world has this count */
};

/* Call after world_host. `cause`: an ABI_CAUSE_*. START stands for any node that has seen no leader
 * since its boot, and becomes FAILOVER if another node has kept the world's clock. */
void world_cluster_note_resume(struct world *world, unsigned cause, uint64_t pause_ms);

/* --- For replicate/world --- */

uint64_t world_cluster_call(struct world *world, uint64_t query);

/* End the world's wait if a node has changed. It needs no timer, as a leader sends heartbeats. */
void world_cluster_review(struct world *world);

#endif

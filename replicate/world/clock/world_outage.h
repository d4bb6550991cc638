/* Measures outages for a world that has a limit on them (include/abi/outages.h).
 *
 * An outage is the time since the world was last available, by its wall clock, which includes power
 * failures. The world is available on a leader that has committed an epoch and can run it: up to
 * the freeze of the oldest uncommitted epoch or, if no epoch is in flight or due, for as long as a
 * majority is heard. So neither idle time nor a resume without a commit has any effect.
 *
 * Invariants:
 *   1. No epoch is made to record that time. It is stored with those that are made anyway, and the
 *      nodes share it (replicate/node/clock/node_outage.h). A new leader takes the later of the
 * two.
 *   2. Neither copy passes an outage before the epoch that counts it. So a leader that fails early
 *      leaves the whole outage to the next one. */
#ifndef EIDOLON_REPLICATE_WORLD_OUTAGE_H
#define EIDOLON_REPLICATE_WORLD_OUTAGE_H

#include <stdbool.h>
#include <stdint.h>

#include "include/abi/outages.h"

struct world;

/* Zeros on a follower, except for `shared_ns`. */
struct world_outage {
    struct abi_outages page;
    bool is_exceeded;       /* the present outage is longer than the limit */
    bool is_unwritten;      /* the ABI page lacks the count or the limit, for lack of room */
    uint64_t resumed_epoch; /* the last committed one at the resume */
    uint64_t written_epoch; /* the one that has the count and the limit */
    uint64_t shared_ns;     /* available_ns, as other nodes may know it; 0: none has reported one */
};

/* --- For the node --- */

/* Does this node run a world that has a limit? */
bool world_outage_is_limited(const struct world *world);
/* Has the world yet to handle an outage? */
bool world_outage_is_pending(const struct world *world);
uint64_t world_outage_shared_ns(const struct world *world);
/* Takes a peer's world_outage_shared_ns, which may be any number. */
void world_outage_merge(struct world *world, uint64_t shared_ns);
/* After world_host. If all nodes were off, only their clocks show for how long. `latest_ns` is the
 * time of the one that is furthest ahead, or 0. */
void world_outage_check_clocks(struct world *world, uint64_t latest_ns);

/* --- Within replicate/world --- */

/* Must the world wait? */
static inline bool world_outage_holds(const struct world_outage *outage)
{
    return outage->is_exceeded || outage->is_unwritten;
}

void world_outage_resume(struct world *world, bool is_restored);
/* The world no longer runs here. */
void world_outage_leave(struct world *world);
/* Before each turn of the world, and before the gate opens. `is_current`: an epoch was just
 * committed, or none is in flight or due and a majority is heard. */
void world_outage_update(struct world *world, bool is_current);
/* Before a freeze. */
void world_outage_store(struct world *world);
/* The owner has stepped the wall clock, which is no outage. */
void world_outage_step(struct world *world, uint64_t from_ns, uint64_t to_ns);
/* ABI_CALL_OUTAGE_LIMIT. */
int64_t world_outage_set_limit(struct world *world, uint64_t limit_ms);

#endif

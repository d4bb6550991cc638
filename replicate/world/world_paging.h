/* A world whose pages are not all in memory (include/abi/paging.h, docs/storage.md).
 *
 * Owns the reads that are under way for the world. A miss never blocks the node, and nothing here
 * writes into the world. Called by replicate/node, from the event loop only. */
#ifndef EIDOLON_REPLICATE_WORLD_PAGING_H
#define EIDOLON_REPLICATE_WORLD_PAGING_H

#include "include/abi/locks.h"
#include "replicate/world/world.h"

/* As image_restart; all reads are forgotten. Not while running the world. */
void world_paging_restart(struct world *world, const struct image_sums *sums,
                          const struct stale_pages *stale);
/* Read the ABI's fixed pages and keep them: between the restart and world_load. As image_fetch. */
MUST_CHECK enum status world_paging_hold_fixed(struct world *world);
/* What the world has at ABI_LOCKS_ADDRESS; zeros if it runs no programs. */
struct abi_locks world_paging_locks(const struct world *world);

/* As enum node_touch and the node_world_* functions (replicate/node/node.h). */
enum world_touch { WORLD_TOUCH_READY, WORLD_TOUCH_WAITS, WORLD_TOUCH_MISS, WORLD_TOUCH_LOST };
enum world_touch world_touch(struct world *world, uint32_t page, bool write, bool may_tell);
/* Would that be READY, without an eviction or I/O? */
bool world_can_grant(const struct world *world, uint32_t page, bool write);
bool world_awaits_page(const struct world *world);
bool world_takes_miss(const struct world *world, bool of_program, uint64_t rip);
/* Throttle writers after so many first writes to pages; 0: no limit. A lower quota begins a new count. */
void world_paging_set_quota(struct world *world, uint64_t pages);

/* Take the pages that have come, and end the waits for them. Bounded; also on a follower.
 * `at_ns`: the machine's time. */
void world_paging_tick(struct world *world, uint64_t at_ns);
uint64_t world_paging_deadline_ns(const struct world *world);
/* CORRUPT, IO_ERROR, once for each access: *page is unreadable, and the world waits for it. */
MUST_CHECK enum status world_paging_failure(struct world *world, uint32_t *page);
/* A world that waits for a page repeats its access. */
void world_paging_retry(struct world *world);

/* As the line `paging` of include/agent/management.h. */
struct world_paging_facts {
    uint64_t misses, throttles, waited_ns;
    uint64_t stalls; /* how often the whole world paused for a page */
    uint32_t misses_per_s, waiting_percent;
};
void world_paging_facts(const struct world *world, struct world_paging_facts *out);

#endif

/* Live update of a world's own code (ABI_CALL_CODE, ABI_CALL_RENEW).
 *
 * The world decides when and how to update. The kernel only supplies the new code, and swaps it in
 * within one epoch, so that the update is atomic across a failover. Both calls are for worlds that
 * run programs: others have no fixed address range for code. */
#ifndef EIDOLON_REPLICATE_WORLD_CODE_H
#define EIDOLON_REPLICATE_WORLD_CODE_H

#include <stdbool.h>
#include <stdint.h>

struct world;

/* As world_call (world.h) for these two calls, whose arguments it has checked. */
bool world_code_read(struct world *world, const uint64_t arguments[4], uint64_t *result);
bool world_code_exchange(struct world *world, const uint64_t arguments[4], uint64_t *result);

#endif
